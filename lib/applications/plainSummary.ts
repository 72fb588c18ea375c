/** Summarises a change of a non-Kubernetes value in one line, by its JSON paths, its changed lines or its size. */

import type { ChangeMark } from '../contract/history/kindIds'
import { groupBy } from '../core/groupBy'
import { changedLines } from '../core/text/changedLines'
import { lengthBeforeRedaction } from '../core/text/placeholderText'
import { bufferOf } from '../kubernetes/decode/decodeObject'
import { plainText } from '../kubernetes/decode/plainText'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { type Difference, differences } from '../kubernetes/describe/differences'
import { joinPhrases, truncateSummary } from '../kubernetes/describe/objectSummary'
import { arrow, dotted, jsonPhrase } from '../kubernetes/describe/phrases'
import { sizeText } from '../kubernetes/describe/sizeText'

/** Larger values are described by their size, because parsing both versions is too expensive. */
const maxJsonBytes = 64 * 1024
const maxLinesBytes = 16 * 1024
const maxShownBytes = 64
export const maxDifferences = 20

export interface PlainUpdate {
  readonly summary: string
  /** The differences in fields that are not noise. Null unless both values are JSON or short texts. */
  readonly differences: readonly Difference[] | null
  readonly isNoise: boolean
  readonly marks: readonly ChangeMark[]
}

export const isNoisePath = (path: string, noise: readonly string[]): boolean =>
  noise.some((field) => path === field || path.startsWith(`${field}.`) || path.startsWith(`${field}[`))

/** `before` is null if it is unknown. */
export function plainUpdate(before: Uint8Array | null, after: Uint8Array, noise: readonly string[] = []): PlainUpdate {
  const opaque = (summary: string) => ({ summary, differences: null, isNoise: false, marks: textMarks(before, after) })
  if (before === null) return opaque(`changed, ${sizeOf(after)}; the value before is not known`)
  return jsonUpdate(before, after, noise) ?? textUpdate(before, after) ?? opaque(linesSummary(before, after))
}

export function plainCreateSummary(value: Uint8Array): string {
  return `created, ${sizeOf(value)}`
}

/** The size in etcd. A placeholder is longer than most credentials. */
function sizeOf(value: Uint8Array): string {
  const bytes = bufferOf(value)
  return sizeText(bytes.includes(' B, fingerprint ') ? lengthBeforeRedaction(bytes.toString('latin1')) : bytes.length)
}

function sizes(before: Uint8Array, after: Uint8Array): string {
  const from = sizeOf(before)
  const to = sizeOf(after)
  return from === to ? `changed, ${to}` : `${from} → ${to}`
}

function jsonUpdate(before: Uint8Array, after: Uint8Array, noise: readonly string[]): PlainUpdate | null {
  const old = parseJson(before)
  const fresh = old === undefined ? undefined : parseJson(after)
  if (fresh === undefined) return null
  const all = differences(old, fresh, [], maxDifferences)
  const significant = noise.length === 0 ? all : all.filter(({ path }) => !isNoisePath(dotted(path), noise))
  const isNoise = significant.length === 0 && all.length > 0 && all.length < maxDifferences
  const phrases = (significant.length === 0 ? all : significant).map(jsonPhrase)
  const summary = joinPhrases(phrases, all.length >= maxDifferences) ?? 'laid out differently, same JSON'
  const marks: ChangeMark[] = all.some(({ after }) => (after ?? '') === '') ? ['value-removed'] : []
  return { summary, marks, differences: all.length < maxDifferences ? significant : null, isNoise }
}

/** Undefined unless the value is a JSON object or array of a moderate size. */
export function parseJson(bytes: Uint8Array): unknown {
  if (bytes.length < 2 || bytes.length > maxJsonBytes) return undefined
  let end = bytes.length - 1
  while (end > 0 && (bytes[end] === 0x0a || bytes[end] === 0x20 || bytes[end] === 0x0d)) end--
  // This check avoids a failing parse for most non-JSON text.
  const isEnclosed = (bytes[0] === 0x7b && bytes[end] === 0x7d) || (bytes[0] === 0x5b && bytes[end] === 0x5d)
  return isEnclosed ? parseContainer(bufferOf(bytes).toString('utf8')) : undefined
}

const isInteger = (text: string) => /^\d+$/.test(text)

/** The summary of a text quotes an old value without a new one only if the text or one of its settings is now empty. */
function textMarks(before: Uint8Array | null, after: Uint8Array): ChangeMark[] {
  if (before === null || after.length > maxLinesBytes) return []
  return after.length === 0 || bufferOf(after).includes('""') ? ['value-removed'] : []
}

function textUpdate(before: Uint8Array, after: Uint8Array): PlainUpdate | null {
  if (before.length > maxShownBytes || after.length > maxShownBytes) return null
  const [old, fresh] = [plainText(before), plainText(after)]
  if (old === null || fresh === null) return null
  const shown = arrow(old, fresh)
  const summary = shown === null ? linesSummary(before, after) : truncateSummary(shown)
  const marks: ChangeMark[] = isInteger(old) && isInteger(fresh) ? ['number-changed'] : textMarks(before, after)
  return { summary, marks, differences: [{ path: [], before: old, after: fresh }], isNoise: false }
}

/** Names the changed settings of a text file. Other lines are only counted. */
function linesSummary(before: Uint8Array, after: Uint8Array): string {
  const isFile = Math.max(before.length, after.length) <= maxLinesBytes && bufferOf(after).includes(0x0a)
  const [old, fresh] = isFile ? [plainText(before), plainText(after)] : [null, null]
  if (old === null || fresh === null) return sizes(before, after)
  const { removed, added } = changedLines(old, fresh)
  const [from, to] = [removed, added].map((lines) =>
    groupBy(
      lines.filter(({ value }) => value),
      ({ path }) => path,
    ),
  )
  const phrases = [...new Set([...(to?.keys() ?? []), ...(from?.keys() ?? [])])].map((path) => {
    const [was = [], is = []] = [from?.get(path), to?.get(path)]
    if (is.length === 0) return `${path} removed`
    // An inline table or a comment is not the value of one setting.
    const isPlain = [...was, ...is].every(({ value }) => !/[\s{[]/.test(value ?? ''))
    const shown = isPlain && was.length <= 1 && is.length === 1 ? arrow(was[0]?.value, is[0]?.value) : null
    return `${path} ${shown ?? (was.length === 0 ? 'added' : 'changed')}`
  })
  const others = Math.max(...[removed, added].map((lines) => lines.filter(({ value }) => value === null).length))
  if (others > 0) phrases.push(`${others} ${others === 1 ? 'line' : 'lines'} changed`)
  return joinPhrases(phrases) ?? sizes(before, after)
}
