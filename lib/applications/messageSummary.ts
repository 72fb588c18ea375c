/** Describes a change for a notification. It names what changed, and quotes only harmless values (ADR 0092). */
import { changedLines } from '../core/text/changedLines'
import { type JsonObject, kindOf } from '../kubernetes/decode/decodeObject'
import { plainText } from '../kubernetes/decode/plainText'
import { parseContainer } from '../kubernetes/decode/recogniseValue'
import { type Difference, type DocumentChange, differences } from '../kubernetes/describe/differences'
import { changeOfObject } from '../kubernetes/describe/objectChange'
import { createSummary, joinPhrases, updateSummary } from '../kubernetes/describe/objectSummary'
import { arrow, desiredPhrase, documentPhrases, dotted, jsonPhrase } from '../kubernetes/describe/phrases'
import { isHarmless, withoutValues } from '../kubernetes/describe/withheldValues'
import { isRiskyName } from '../kubernetes/redact/credentials'
import { forMessage, hidden } from '../kubernetes/redact/forMessage'
import { documentChangeOf, maxDifferences, parseJson } from './plainSummary'

const maxFileLength = 65_536
const maxNamedJsonEdits = 3

/** `before` is null for a new object. Returns null if no field differs. */
export function objectMessageSummary(before: JsonObject | null, after: JsonObject): string | null {
  // The text of an Event is free text too.
  const { message: _message, note: _note, reason, ...rest } = after
  const shown = { ...rest, ...(typeof reason === 'string' && { reason: forMessage('words', reason) }) }
  if (before === null) return createSummary(kindOf(after), shown, forMessage)
  const { desired, metadata, status, isPartial } = changeOfObject(before, after)
  const hide = (list: readonly Difference[]) => list.map((one) => withoutValues(one, [before, after], after))
  // The status usually follows from an edit, so it is listed only without one.
  const change = { desired, metadata: hide(metadata), status: desired.length > 0 ? [] : hide(status), isPartial }
  return updateSummary(kindOf(after), change, shown, before, (one) => messagePhrase(one, before, after), forMessage)
}

/** Formats one difference in the desired state of an object. */
export function messagePhrase(difference: Difference, before: JsonObject, after: JsonObject): string {
  const [section, name = ''] = difference.path
  const isEntry = section === 'data' && difference.path.length === 2 && !name.startsWith('[')
  const settings = isEntry ? settingsSummary(name, difference, difference.document?.() ?? null) : null
  return settings === null
    ? desiredPhrase(withoutValues(difference, [before, after], after))
    : `key ${forMessage('name', name)}: ${settings}`
}

/** Describes an update of a key that is not a Kubernetes object. */
export function plainMessageSummary(key: string, before: Uint8Array, after: Uint8Array): string | null {
  const versions = [parseJson(before), parseJson(after)]
  if (!versions.includes(undefined)) {
    const found = differences(versions[0], versions[1], [], maxDifferences)
    const phrases = found.map((one) => jsonPhrase(withoutValues(one, versions, null, key)))
    if (found.length > 0) return joinPhrases(phrases, found.length >= maxDifferences)
  }
  const [old, fresh] = [plainText(before), plainText(after)]
  return (
    harmlessArrow(key, old, fresh) ??
    settingsSummary(key, { before: old, after: fresh }, documentChangeOf(before, after))
  )
}

const harmlessArrow = (name: string, before: string | null, after: string | null) =>
  before !== null && after !== null && isHarmless(before) && isHarmless(after) && !isRiskyName(name)
    ? arrow(before, after)
    : null

const isFile = (text: unknown): text is string =>
  typeof text === 'string' && text.length <= maxFileLength && text.includes('\n')

/** In YAML, a password such as `{a: b}` can pass for a field. JSON's quotes rule that out. */
const isOneLineJson = (text: unknown) =>
  typeof text === 'string' &&
  text.length <= maxFileLength &&
  /^[{[].*[\]}]\s*$/.test(text) &&
  parseContainer(text) !== undefined

const withoutTokens = (path: string) =>
  path
    .split('.')
    .map((name, at, names) => forMessage('name', name, names[at - 1]))
    .join('.')

/** Describes a difference in a file by the rule for its lines: no name of an element, and none that one version lacks. */
function settingPhrase({ before, after }: Difference, shown: Difference): string {
  const path = shown.path.map((segment) => (segment.startsWith('[') ? `[${hidden}]` : segment))
  const isElement = path.at(-1)?.startsWith('[') === true
  if (before === undefined || after === undefined) {
    const label = dotted(isElement ? path : path.with(-1, hidden))
    return `${label} ${before === undefined ? 'added' : 'removed'}`
  }
  const isClear = !isElement && !/value$/i.test(path.at(-1) ?? '')
  return jsonPhrase(isClear ? { ...shown, path } : { path, before: {}, after: {} })
}

/** Names the changed settings of a file. A name must be in both versions, because a password can look like a setting. */
function settingsSummary(
  name: string,
  { before, after }: Pick<Difference, 'before' | 'after'>,
  document: DocumentChange | null,
): string | null {
  if (isRiskyName(name)) return null
  if (document !== null) {
    const mayNameNewFields = document.found.length <= maxNamedJsonEdits && [before, after].every(isOneLineJson)
    const phraseOf = (one: Difference) => {
      const shown = withoutValues(one, document.versions, null)
      return mayNameNewFields ? jsonPhrase(shown) : settingPhrase(one, shown)
    }
    return joinPhrases(documentPhrases(document, phraseOf), document.isPartial)
  }
  if (!isFile(before) || !isFile(after)) return null
  const { removed, added, omitsMoved } = changedLines(before, after)
  const oldValues = new Map(removed.map(({ path, value }) => [path, value]))
  const phrases = added.flatMap(({ path, value }) => {
    const old = oldValues.get(path)
    if (!old || !value) return []
    // Another line says what `value` means. Among lines with the same name, the old value is ambiguous.
    const isClear = !/value$/i.test(path) && oldValues.size === removed.length && old !== value
    return `${withoutTokens(path)} ${(isClear && harmlessArrow(path, old, value)) || 'changed'}`
  })
  if (phrases.length === 0) return null
  const hasOthers = omitsMoved() || Math.max(removed.length, added.length) > phrases.length
  return joinPhrases(hasOthers ? [...phrases, 'other lines changed'] : phrases)
}
