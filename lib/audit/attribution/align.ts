/** `slotsOf[item]` lists the item's slots in all best alignments. It is empty if any best alignment skips the item. */
export interface Alignment {
  readonly score: number
  readonly slotsOf: readonly (readonly number[])[]
}

/**
 * Pairs a sequence of items (object versions) with a sequence of slots (writes). Like a diff, it keeps both in order. A
 * best alignment has the highest total weight. `weights[item][slot]` is 0 if the two cannot be paired. All best
 * alignments are considered, so that a tie is reported instead of being broken by chance.
 */
export function align(weights: readonly (readonly number[])[], slots: number): Alignment {
  const items = weights.length
  const before = bestScores(items, slots, (item, slot) => weights[item]?.[slot] ?? 0)
  const fromEnd = bestScores(items, slots, (item, slot) => weights[items - 1 - item]?.[slots - 1 - slot] ?? 0)
  const after = (item: number, slot: number) => fromEnd(items - item, slots - slot)
  const score = before(items, slots)
  const slotsOf = weights.map((row, item) => {
    const found: number[] = []
    for (let slot = 0; slot <= slots; slot++) {
      if (before(item, slot) + after(item + 1, slot) === score) return []
      const weight = row[slot] ?? 0
      if (weight > 0 && before(item, slot) + weight + after(item + 1, slot + 1) === score) found.push(slot)
    }
    return found
  })
  return { score, slotsOf }
}

/** Returns a function that gives the best score for aligning the first `item` items with the first `slot` slots. */
function bestScores(items: number, slots: number, weightOf: (item: number, slot: number) => number) {
  const table = new Int32Array((items + 1) * (slots + 1))
  const at = (item: number, slot: number) => table[item * (slots + 1) + slot] ?? 0
  for (let item = 0; item < items; item++) {
    for (let slot = 0; slot < slots; slot++) {
      const paired = at(item, slot) + weightOf(item, slot)
      table[(item + 1) * (slots + 1) + slot + 1] = Math.max(paired, at(item, slot + 1), at(item + 1, slot))
    }
  }
  return at
}
