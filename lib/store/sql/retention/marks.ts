/** A set of numbers up to a bound, a bit each. Numbers above the bound are not kept. */
export interface Marks {
  set(id: number): void
  has(id: number): boolean
}

const idsABlock = 65_536

/** In blocks that are made as they are needed: a fleet's numbers pass 2^32 within months, and most old ones are gone. */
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
