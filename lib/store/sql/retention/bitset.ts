export type Bitset = ReturnType<typeof createBitset>

const idsPerBlock = 65_536

/**
 * A set of IDs up to `bound`. Higher IDs are ignored. Memory is allocated in blocks on demand, because with many
 * clusters the IDs pass 2^32 within months, and most old IDs are no longer in use.
 */
export function createBitset(bound: number) {
  const blocks = new Map<number, Uint8Array>()
  return {
    set(id: number): void {
      if (id > bound) return
      const [block, at] = [Math.floor(id / idsPerBlock), id % idsPerBlock]
      const bits = blocks.get(block) ?? new Uint8Array(idsPerBlock / 8)
      blocks.set(block, bits)
      bits[at >> 3] = (bits[at >> 3] ?? 0) | (1 << (at & 7))
    },
    has(id: number): boolean {
      const at = id % idsPerBlock
      return ((blocks.get(Math.floor(id / idsPerBlock))?.[at >> 3] ?? 0) & (1 << (at & 7))) !== 0
    },
  }
}
