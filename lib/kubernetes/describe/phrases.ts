/** Formats one difference as a phrase, such as `image web: 1.4 → 1.5`, `replicas 3 → 5` or `label tier removed`. */
import { groupBy } from '../../core/groupBy'
import { changedLines, type TextLine } from '../../core/text/changedLines'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { isUndecodedName } from '../decode/undecoded'
import { type Difference, type DocumentChange, reorderedSegment } from './differences'
import { isEditedInPlace } from './documentChange'

const maxQuoted = 60
/** Two such names fit into a summary. A shorter limit would cut off the tags of real images. */
export const maxImageLength = 130

/** This also finds a placeholder whose fingerprint was removed as not comparable. */
const isHidden = (text: string) => text.includes(' B, fingerprint ')

/**
 * Formats a scalar for a summary. Returns null for objects, long text, text with line breaks or tabs, and what is sealed
 * or redacted. The values have passed the redactor, so a summary shows nothing that the diff does not.
 */
function quote(value: unknown): string | null {
  if (value === undefined || value === null) return 'unset'
  if (typeof value === 'object') return null
  const text = value === '' ? '""' : String(value)
  return text.length > maxQuoted || /[\n\r\t]/.test(text) || isHidden(text) ? null : text
}

/** Formats `3 → 5`. Returns null if `quote` rejects a value. */
export function arrow(before: unknown, after: unknown): string | null {
  const [from, to] = [quote(before), quote(after)]
  return from === null || to === null ? null : `${from} → ${to}`
}

function verb({ before, after }: Difference): string {
  return before === undefined ? 'added' : after === undefined ? 'removed' : 'changed'
}

function bare(segment: string): string {
  return segment.startsWith('[') && segment.endsWith(']') ? segment.slice(1, -1) : segment
}

/** Formats a path as `a.b[c].d`. A string list element appears by value, unless it is hidden or has several lines. */
export function dotted(path: readonly string[]): string {
  return path.reduce((text, part) => {
    if (!part.startsWith('[')) return text === '' ? part : `${text}.${part}`
    return text + (/[\n\r]/.test(part) || isHidden(part) ? '[…]' : part)
  }, '')
}

/** Describes a reordered list or an undecoded field, whose values are never quoted. Null for other differences. */
function unquotedPhrase(difference: Difference): string | null {
  const { path } = difference
  if (path.at(-1) === reorderedSegment) return `${dotted(path.slice(0, -1))} reordered`
  const last = path.findLastIndex(isUndecodedName)
  return last < 0 ? null : `undecoded field ${dotted(path.slice(0, last + 1))} ${verb(difference)}`
}

/** Formats `a → b` for a field. Returns null if either value cannot be quoted. */
const arrowAt = ({ before, after }: Difference) =>
  typeof before === 'object' || typeof after === 'object' ? null : arrow(before, after)

/** Examples: `label x added`, `replicas 3 → 5`, `env A of web changed`. */
function labelledPhrase(label: string, difference: Difference, separator = ' '): string {
  const inner = documentPhrase(difference)
  if (inner !== null) return `${label}: ${inner}`
  const one = difference.before === undefined || difference.after === undefined
  const shown = one && difference.path.at(-1)?.startsWith('[') ? null : arrowAt(difference)
  return shown === null ? `${label} ${verb(difference)}` : `${label}${separator}${shown}`
}

/** Formats a difference between two JSON documents. */
export function jsonPhrase(difference: Difference): string {
  const { path, before, after } = difference
  const isContent = (part: string) => /^\[(?!\d+\]$)/.test(part)
  if (path.at(-1) === reorderedSegment) return `${dotted(path.slice(0, -1)) || 'document'} reordered`
  const label = dotted(path) || 'document'
  const isWhole = typeof (before ?? after) === 'object' || isContent(path.at(-1) ?? '')
  if (isWhole && path.at(-1)?.startsWith('[') && (before === undefined || after === undefined))
    return `${label} ${verb(difference)}`
  const shown = arrowAt({ ...difference, before: before ?? undefined })
  return shown === null ? `${label} changed` : `${label} ${shown}`
}

const maxFileLength = 65_536
const maxDocumentPhrases = 3

const repeated = (phrase: string, count: number) => (count === 1 ? phrase : `${phrase} (${count} times)`)

/** The phrases for the changes inside a document. There is at least one. */
export function documentPhrases(
  { found, isPartial, hasOtherComments }: DocumentChange,
  phraseOf = jsonPhrase,
): string[] {
  if (found.length === 0) return [hasOtherComments ? 'only comments or the layout changed' : 'only the layout changed']
  // Hidden names can make phrases equal, and each of them is still a change.
  const equal = groupBy(found.map(phraseOf), (phrase) => phrase)
  const phrases = [...equal].map(([phrase, { length }]) => repeated(phrase, length))
  if (isPartial && phrases.length < found.length) phrases.push('possibly more')
  return hasOtherComments ? [...phrases, 'comments changed'] : phrases
}

/** Joins the phrases about one entry or annotation, which is only a part of a summary. */
function joinInner(phrases: readonly string[], isPartial = false): string {
  const rest = phrases.length - maxDocumentPhrases
  const more = rest > 0 ? ` and ${isPartial ? 'at least ' : ''}${rest} more` : ''
  return phrases.slice(0, maxDocumentPhrases).join(', ') + more
}

function documentPhrase({ document }: Difference): string | null {
  const change = document?.()
  return change ? joinInner(documentPhrases(change), change.isPartial) : null
}

/** Names the changed settings of a text file. Other lines are only counted. */
export function settingPhrases(before: string, after: string): string[] {
  const { removed, added, omitsMoved } = changedLines(before, after)
  const [from, to] = [removed, added].map((lines) =>
    groupBy(
      lines.filter(({ value }) => value),
      ({ path }) => path,
    ),
  )
  const paths = new Set([...(to?.keys() ?? []), ...(from?.keys() ?? [])])
  const phrases = [...paths].map((path) => {
    const [was = [], is = []] = [from?.get(path), to?.get(path)]
    if (is.length === 0) return repeated(`${path} removed`, was.length)
    // An inline table or a comment is not the value of one setting.
    const isPlain = [...was, ...is].every(({ value }) => !/[\s{[]/.test(value ?? ''))
    const shown = isPlain && was.length <= 1 && is.length === 1 ? arrow(was[0]?.value, is[0]?.value) : null
    return repeated(`${path} ${shown ?? (was.length === 0 ? 'added' : 'changed')}`, Math.max(was.length, is.length))
  })
  // A line without a value needs no count if it is the heading of a named setting.
  const named = new Set(
    [...paths].flatMap((path) => path.split('.').map((_, at, all) => all.slice(0, at + 1).join('.'))),
  )
  const isOther = ({ path, value }: TextLine) => value === null || (value === '' && !named.has(path))
  const others = Math.max(...[removed, added].map((lines) => lines.filter(isOther).length))
  if (others > 0) phrases.push(`${others} ${others === 1 ? 'line' : 'lines'} changed`)
  return omitsMoved() ? [...phrases, 'other lines moved'] : phrases
}

const containerLists = new Set(['containers', 'initContainers', 'ephemeralContainers'])
const restartAnnotation = 'kubectl.kubernetes.io/restartedAt'
const restarted = 'rollout restarted'

/** Formats a difference in desired state, which is everything except metadata and status. */
export function desiredPhrase(difference: Difference): string {
  const { path } = difference
  const unquoted = unquotedPhrase(difference)
  if (unquoted !== null) return unquoted
  if (path[0] === 'data' || path[0] === 'binaryData') return entryPhrase(difference)
  const at = path.findIndex((part) => containerLists.has(part))
  if (at >= 0 && path.length > at + 1) return containerPhrase(difference, bare(path[at + 1] ?? ''), path.slice(at + 2))
  const inner = path[0] === 'spec' && path.length > 1 ? path.slice(1) : path
  const fieldPath = inner[0] === 'template' && inner[1] === 'spec' ? inner.slice(2) : inner
  const { after } = difference
  if (dotted(path) === 'spec.unschedulable') return after === true ? 'cordoned' : 'uncordoned'
  if (path.at(-1) === restartAnnotation && after !== undefined) return restarted
  const phrase = labelledPhrase(dotted(fieldPath), difference)
  // The first restart of a template without annotations adds the whole map.
  if (path.at(-1) !== 'annotations' || !isJsonObject(after) || after[restartAnnotation] === undefined) return phrase
  return Object.keys(after).length === 1 ? restarted : `${restarted}, ${phrase}`
}

function containerPhrase(difference: Difference, container: string, rest: readonly string[]): string {
  const [field, name] = rest
  if (field === undefined) return `container ${container} ${verb(difference)}`
  if (field === 'image') return imagePhrase(difference, container)
  if (field === 'env' && name !== undefined)
    return labelledPhrase(`env ${bare(name)} of ${container}`, difference, ': ')
  const { path, before, after } = difference
  if (field === 'resources' && before === undefined && isJsonObject(after) && rest.length < 3) {
    const amounts = Object.entries(after).map(([key, value]) =>
      containerPhrase({ path: [...path, key], before, after: value }, container, [...rest, key]),
    )
    if (amounts.length > 0) return amounts.join(', ')
  }
  return labelledPhrase(`${container} ${dotted(rest)}`, difference)
}

/** Formats `image web: 1.4 → 1.5`. Uses the full image names if more than the tag differs. */
function imagePhrase({ before, after }: Difference, container: string): string {
  if (isJsonObject(before) || isJsonObject(after)) return `image ${container} changed`
  const split = (image: unknown) => /^(.*?)(?:[:@]([^/]*))?$/.exec(typeof image === 'string' ? image : '') ?? []
  // A digest is shown only if nothing else differs.
  const withoutDigest = (image: unknown) => (typeof image === 'string' ? image.replace(/(?<=:[^/@]+)@.*/, '') : image)
  const [old, fresh] =
    withoutDigest(before) === withoutDigest(after) ? [before, after] : [before, after].map(withoutDigest)
  const [, repositoryBefore, tagBefore] = split(old)
  const [, repositoryAfter, tagAfter] = split(fresh)
  if (repositoryBefore === repositoryAfter && tagBefore !== undefined && tagAfter !== undefined) {
    return `image ${container}: ${tagBefore.slice(0, maxQuoted)} → ${tagAfter.slice(0, maxQuoted)}`
  }
  const fullName = (image: unknown) => String(image ?? 'unset').slice(0, maxImageLength)
  return `image ${container}: ${fullName(old)} → ${fullName(fresh)}`
}

/** Describes a changed ConfigMap entry. If only one line of a file changed, the phrase quotes that line. */
function entryPhrase(difference: Difference): string {
  const name = difference.path[1]
  if (name === undefined) return `${difference.path[0]} ${verb(difference)}`
  const { before, after } = difference
  if (before === undefined || after === undefined) return `key ${name} ${verb(difference)}`
  if (difference.path[0] === 'binaryData') return `key ${name} changed`
  const inner = documentPhrase(difference)
  if (inner !== null) return `key ${name}: ${inner}`
  const shown = arrow(before, after)
  if (shown !== null) return `${name} ${shown}`
  const line = changedLine(String(before), String(after))
  const quoted = line && arrow(line.before, line.after)
  if (quoted !== null) return `key ${name}: ${quoted}`
  const settings = isEditedInPlace(String(before), String(after)) ? settingPhrases(String(before), String(after)) : []
  return settings.length === 0 ? `key ${name} changed` : `key ${name}: ${joinInner(settings)}`
}

/** Returns the only changed line, or null if the line counts differ or several lines changed. */
function changedLine(before: string, after: string): { before: string; after: string } | null {
  if (before.length > maxFileLength || after.length > maxFileLength) return null
  const [old, fresh] = [before.split('\n'), after.split('\n')]
  if (old.length < 2 || old.length !== fresh.length) return null
  const changed = old.flatMap((line, i) => (line === fresh[i] ? [] : [i]))
  const [at] = changed
  if (at === undefined || changed.length > 1) return null
  return { before: (old[at] ?? '').trim(), after: (fresh[at] ?? '').trim() }
}

/** The phrase for a removed entry of these maps and lists has only the entry's name. */
const namedOnly = new Set([
  ...containerLists,
  'annotations',
  'binaryData',
  'conditions',
  'data',
  'env',
  'finalizers',
  'labels',
  'ownerReferences',
])

/** Whether a difference inside a document leaves no value. YAML keeps the notation of its empty values. */
export const isRemoval = ({ after }: Difference): boolean =>
  after === undefined || after === null || after === '' || after === 'null' || after === '""'

/** Whether the phrase of a difference can quote a value that the new version does not replace with another. */
export function mayQuoteRemoved({ path, before, after, document }: Difference): boolean {
  if (before === undefined) return false
  if (after === undefined || after === null || after === '') {
    const isPlainField = typeof before !== 'object' && !['metadata', 'data', 'binaryData'].includes(path[0] ?? '')
    // The phrases for a removed list name its elements.
    if (Array.isArray(before) && before.length > 0) return !namedOnly.has(path.at(-1) ?? '')
    if (after === undefined && !isPlainField && namedOnly.has(path.at(-2) ?? '')) return false
    return path.at(-1)?.startsWith('[') === true || quote(before) !== null
  }
  if (document?.()?.found.some(isRemoval)) return true
  const isShorterFile =
    path[0] === 'data' && typeof before === 'string' && typeof after === 'string' && after.length < before.length
  return isShorterFile && changedLine(before, after)?.after === ''
}

/** The summary phrase for a terminating object. */
export const deletionRequested = 'deletion requested'

export function hasDeletionTimestamp(object: JsonObject | null): boolean {
  return isJsonObject(object?.metadata) && object.metadata.deletionTimestamp !== undefined
}

/** Describes a change to labels, annotations, finalizers, owners or the deletion timestamp. */
export function metadataPhrase(difference: Difference): string | null {
  const [, field, name] = difference.path
  const unquoted = unquotedPhrase(difference)
  if (unquoted !== null) return unquoted
  if (difference.path[0] === 'apiVersion')
    return `stored as ${String(difference.after)}, was ${String(difference.before)}`
  if (field === 'deletionTimestamp')
    return difference.before === undefined ? deletionRequested : 'grace period shortened'
  if (field === 'deletionGracePeriodSeconds') return null
  if (field === 'finalizers') return finalizerPhrase(difference)
  if (field === 'ownerReferences') return `owner ${verb(difference)}`
  if (field === 'labels' || field === 'annotations') {
    const noun = field.slice(0, -1)
    return name === undefined ? `${field} ${verb(difference)}` : metadataEntry(noun, name, difference)
  }
  return labelledPhrase(dotted(difference.path.slice(1)), difference)
}

function metadataEntry(noun: string, name: string, difference: Difference): string {
  if (difference.before !== undefined && difference.after !== undefined)
    return labelledPhrase(`${noun} ${name}`, difference)
  const { after } = difference
  const value = noun === 'label' && after ? quote(after) : null
  return `${noun} ${name}${value === null ? '' : `=${value}`} ${verb(difference)}`
}

function finalizerPhrase({ before, after }: Difference): string {
  if (after === undefined) return `finalizer ${String(before)} removed`
  return before === undefined ? `finalizer ${String(after)} added` : `finalizer ${String(before)} → ${String(after)}`
}

/** Timestamps, IDs and messages that only accompany another state change. */
const incidentalFields =
  /(Time|Timestamp|At|ID|IDs|IP|IPs|message|lastTimestamp|observedGeneration|resourceVersion|lastState|resizePolicy)$/

/** Returns null for a difference that is not worth reporting on its own. */
export function statusPhrase(difference: Difference): string | null {
  const [, list, element, ...rest] = difference.path
  const last = difference.path[difference.path.length - 1] ?? ''
  if (last === reorderedSegment) return null
  if (difference.path.some(isUndecodedName)) return unquotedPhrase(difference)
  if (list === 'conditions' && element !== undefined) return conditionPhrase(difference, bare(element), rest)
  if (incidentalFields.test(last)) return null
  if (/[cC]ontainerStatuses$/.test(list ?? '') && element !== undefined) {
    return containerStatusPhrase(difference, bare(element), rest)
  }
  return labelledPhrase(dotted(difference.path.slice(difference.path.length > 1 ? 1 : 0)), difference)
}

/** Intermediate Pod conditions are omitted because the Ready condition is reported. */
const intermediateConditions = new Set(['ContainersReady', 'Initialized', 'PodReadyToStartContainers'])

function conditionPhrase({ before, after }: Difference, type: string, rest: readonly string[]): string | null {
  if (intermediateConditions.has(type)) return null
  if (rest.length === 0) {
    const state = (condition: unknown) => quote((condition as { status?: unknown } | undefined)?.status) ?? 'added'
    return after === undefined ? `condition ${type} removed` : `condition ${type} ${state(after)}`
  }
  if (rest[0] === 'status') return `condition ${type} ${arrow(before, after) ?? 'changed'}`
  return rest[0] === 'reason' && after !== undefined ? `${type}: ${quote(after) ?? 'changed'}` : null
}

function containerStatusPhrase(difference: Difference, name: string, rest: readonly string[]): string | null {
  const { after } = difference
  const field = dotted(rest)
  if (field === 'ready') return after === true ? `${name} ready` : `${name} not ready`
  if (field === 'restartCount') return `${name} restarts ${quote(difference.before)} → ${quote(after)}`
  if (field === 'state.waiting.reason') return after === undefined ? null : `${name} waiting: ${quote(after)}`
  const state = /^state\.(waiting|running|terminated)$/.exec(field)?.[1]
  if (state === undefined || after === undefined) return null
  const reason = quote((after as { reason?: unknown }).reason)
  return reason === null || reason === 'unset' ? `${name} ${state}` : `${name} ${state}: ${reason}`
}
