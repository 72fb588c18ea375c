/** A bitset of IDs. IDs above its bound are ignored. */
export interface Marks {
  set(id: number): void
  has(id: number): boolean
}

const idsABlock = 65_536

/** Allocates blocks on demand, because the IDs of a fleet pass 2^32 within months and most old ones are deleted. */
export function createMarks(bound: number): Marks {
  const blocks = new Map<number, Uint8Array>()
  return {
    set(id) {
      if (id > bound) return
      const [block, at] = [Math.floor(id / idsABlock), id % idsABlock]
      const bits = blocks.get(block) ?? new Uint8Array(idsABlock / 8)
      blocks.set(block, bits)
      bits[at >> 3] = (bits[at >> 3] ?? 0) | (1 << (at & 7))
    },
    has(id) {
      const at = id % idsABlock
      return ((blocks.get(Math.floor(id / idsABlock))?.[at >> 3] ?? 0) & (1 << (at & 7))) !== 0
    },
  }
}
