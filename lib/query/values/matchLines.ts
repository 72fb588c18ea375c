import { diffArrays } from 'diff'
import { firstIndex } from '../../core/firstIndex'

export interface MatchedLines {
  /** For each newer line, its index among the older lines, or -1. */
  readonly olderIndexes: Int32Array
  /** True if a limit was reached, so that some equal lines may have no match. */
  readonly simplified: boolean
}

/** The library's time grows with the square of the number of edits, and it blocks the event loop. */
const editLimits = { asIs: 300, sharedLines: 600, betweenAnchors: 3_000 }

type Pair = readonly [older: number, newer: number]

/**
 * Finds the lines that two texts share. If the library finds too many edits, it gets smaller tasks: first only the lines
 * that both texts have, and then each part between two lines that are unique in both.
 */
export function matchLines(older: readonly string[], newer: readonly string[], timeoutMs: number): MatchedLines {
  const olderIndexes = new Int32Array(newer.length).fill(-1)
  let leftMs = timeoutMs

  function matchIndexes(old: number[], now: number[], maxEditLength: number): boolean {
    if (old.length === 0 || now.length === 0) return true
    if (leftMs <= 0) return false
    const startedMs = performance.now()
    const comparator = (left: number, right: number) => older[left] === newer[right]
    const steps = diffArrays(old, now, { comparator, maxEditLength, timeout: leftMs })
    leftMs -= performance.now() - startedMs
    let at = 0
    for (const { value, added, removed } of steps ?? []) {
      if (removed) at += value.length
      else if (!added) for (const index of value) olderIndexes[index] = old[at++] ?? -1
    }
    return steps !== undefined
  }

  /** Matches the lines between two pairs. Equal lines at both ends are matched even if it fails. */
  function matchBetween([oldFrom, newFrom]: Pair, [oldTo, newTo]: Pair, maxEdits: number): boolean {
    const hasLines = () => oldFrom + 1 < oldTo && newFrom + 1 < newTo
    while (hasLines() && older[oldFrom + 1] === newer[newFrom + 1]) olderIndexes[++newFrom] = ++oldFrom
    while (hasLines() && older[oldTo - 1] === newer[newTo - 1]) olderIndexes[--newTo] = --oldTo
    if (!hasLines()) return true
    const [old, now] = [indexesBetween(oldFrom, oldTo), indexesBetween(newFrom, newTo)]
    const [oldTexts, newTexts] = [new Set(old.map((at) => older[at])), new Set(now.map((at) => newer[at]))]
    return matchIndexes(
      old.filter((at) => newTexts.has(older[at])),
      now.filter((at) => oldTexts.has(newer[at])),
      maxEdits,
    )
  }

  const start: Pair = [-1, -1]
  const end: Pair = [older.length, newer.length]
  if (
    matchIndexes([...older.keys()], [...newer.keys()], editLimits.asIs) ||
    matchBetween(start, end, editLimits.sharedLines)
  )
    return { olderIndexes, simplified: false }

  olderIndexes.fill(-1)
  const anchors = anchorsOf(older, newer)
  for (const [old, now] of anchors) olderIndexes[now] = old
  const results = [...anchors, end].map((to, at) =>
    matchBetween(anchors[at - 1] ?? start, to, editLimits.betweenAnchors),
  )
  if (!mayHaveMoved([start, ...anchors, end])) return { olderIndexes, simplified: results.includes(false) }

  const anchored = olderIndexes.slice()
  olderIndexes.fill(-1)
  const isExact = matchBetween(start, end, editLimits.betweenAnchors)
  return { olderIndexes: isExact ? olderIndexes : anchored, simplified: !isExact }
}

const largeBlockLines = 100

/** An anchor that moved makes the lines that it passed look like one large removal and one large addition. */
function mayHaveMoved(pairs: readonly Pair[]): boolean {
  const offsets = pairs.map(([old, now]) => now - old)
  const growths = offsets.map((offset, at) => offset - (offsets[at - 1] ?? 0))
  return growths.some((lines) => lines > largeBlockLines) && growths.some((lines) => lines < -largeBlockLines)
}

const indexesBetween = (from: number, to: number) => Array.from({ length: to - from - 1 }, (_, at) => from + 1 + at)

/** Maps each line to its index, or to -1 if it repeats. */
function uniqueIndexes(lines: readonly string[]): Map<string, number> {
  const indexes = new Map<string, number>()
  for (const [at, line] of lines.entries()) indexes.set(line, indexes.has(line) ? -1 : at)
  return indexes
}

interface Chain {
  readonly pair: Pair
  readonly previous: Chain | undefined
}

/** Returns the longest sequence of lines that occur once in each text, and in the same order. */
function anchorsOf(older: readonly string[], newer: readonly string[]): Pair[] {
  const inOlder = uniqueIndexes(older)
  /** For each length, the sequence that ends at the earliest older line. */
  const chains: Chain[] = []
  for (const [line, now] of uniqueIndexes(newer)) {
    const old = inOlder.get(line) ?? -1
    if (old === -1 || now === -1) continue
    const length = firstIndex(0, chains.length, (at) => (chains[at]?.pair[0] ?? 0) > old)
    chains[length] = { pair: [old, now], previous: chains[length - 1] }
  }
  const anchors: Pair[] = []
  for (let chain = chains.at(-1); chain !== undefined; chain = chain.previous) anchors.push(chain.pair)
  return anchors.reverse()
}
