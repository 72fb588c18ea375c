import { hash } from 'node:crypto'
import { firstIndex } from '@/lib/core/firstIndex'
import type { RepeatableWrite } from '../../interfaces/retention'

/** Counts the values that the runs of a series have for each input, such as an argument (ADR 0005). */

/** An input with this many values varies by itself, as the tag of a build does. */
const minValuesOfVarying = 10

/** The counts of one hour, as triples of an input's hash, a value's hash and a count. They are sorted by input. */
export type InputCounts = Float64Array
const tripleLength = 3

export const hashOfText = (text: string): number => Number.parseInt(hash('sha1', text).slice(0, 12), 16)

function hashedInputs({ id, inputs }: RepeatableWrite) {
  if (!inputs?.size) return []
  const series = hashOfText(id)
  return [...inputs].map(([field, value]) => ({ input: hashOfText(`${series} ${field}`), value: hashOfText(value) }))
}

export function createInputCounter() {
  const found = new Map<number, Map<number, number>>()
  return {
    add(write: RepeatableWrite): void {
      for (const { input, value } of hashedInputs(write)) {
        const values = found.get(input) ?? new Map<number, number>()
        if (values.size < minValuesOfVarying) found.set(input, values.set(value, (values.get(value) ?? 0) + 1))
      }
    },
    counts: (): InputCounts =>
      Float64Array.from(
        [...found]
          .sort(([a], [b]) => a - b)
          .flatMap(([input, values]) => [...values].flatMap(([value, count]) => [input, value, count])),
      ),
  }
}

/**
 * Returns a function that takes one hour after another. It returns true once each input of the write has either
 * repeated its value or proved to vary. Fewer hours can therefore only keep more.
 */
export function createInputCheck(write: RepeatableWrite, minRepeats: number): (counts: InputCounts) => boolean {
  let open = hashedInputs(write).map((hashes) => ({ ...hashes, repeats: 0, values: new Set<number>() }))
  return (counts) => {
    for (const tally of open) {
      const first = firstIndex(0, counts.length / tripleLength, (at) => (counts[at * tripleLength] ?? 0) >= tally.input)
      for (let at = first * tripleLength; counts[at] === tally.input; at += tripleLength) {
        tally.values.add(counts[at + 1] ?? 0)
        if (counts[at + 1] === tally.value) tally.repeats += counts[at + 2] ?? 0
      }
    }
    open = open.filter(({ repeats, values }) => repeats < minRepeats && values.size < minValuesOfVarying)
    return open.length === 0
  }
}
