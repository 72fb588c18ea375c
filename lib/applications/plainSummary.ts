/** Summarises a change of a non-Kubernetes value in one line, by its JSON paths, its changed lines or its size. */

import type { ChangeMark } from '../contract/history/kindIds'
import { lengthBeforeRedaction } from '../core/text/placeholderText'
import { bufferOf } from '../kubernetes/decode/decodeObject'
import { mayBeDocument } from '../kubernetes/decode/exactDocument'
import { plainText } from '../kubernetes/decode/plainText'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { type Difference, type DocumentChange, differences } from '../kubernetes/describe/differences'
import { createDocumentComparer } from '../kubernetes/describe/documentChange'
import { joinPhrases, truncateSummary } from '../kubernetes/describe/objectSummary'
import { arrow, documentPhrases, dotted, isRemoval, jsonPhrase, settingPhrases } from '../kubernetes/describe/phrases'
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
  return (
    jsonUpdate(before, after, noise) ??
    documentUpdate(before, after) ??
    textUpdate(before, after) ??
    opaque(linesSummary(before, after))
  )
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
  const summary =
    joinPhrases(phrases, all.length >= maxDifferences) ?? documentUpdate(before, after)?.summary ?? sizes(before, after)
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

function linesSummary(before: Uint8Array, after: Uint8Array): string {
  const isFile = Math.max(before.length, after.length) <= maxLinesBytes && bufferOf(after).includes(0x0a)
  const [old, fresh] = isFile ? [plainText(before), plainText(after)] : [null, null]
  return (old !== null && fresh !== null && joinPhrases(settingPhrases(old, fresh))) || sizes(before, after)
}

/** Compares two values that are YAML, or of which only one is JSON. */
export function documentChangeOf(before: Uint8Array, after: Uint8Array): DocumentChange | null {
  if (Math.max(before.length, after.length) > maxJsonBytes) return null
  const old = plainText(before)
  const fresh = old === null || !mayBeDocument(old) ? null : plainText(after)
  return old === null || fresh === null ? null : createDocumentComparer()(old, fresh)
}

function documentUpdate(before: Uint8Array, after: Uint8Array): PlainUpdate | null {
  const change = documentChangeOf(before, after)
  const summary = change && joinPhrases(documentPhrases(change), change.isPartial)
  if (change === null || summary === null) return null
  // A short text is classified as a whole, whatever its format.
  const differences = textUpdate(before, after)?.differences ?? null
  return { summary, differences, isNoise: false, marks: change.found.some(isRemoval) ? ['value-removed'] : [] }
}
