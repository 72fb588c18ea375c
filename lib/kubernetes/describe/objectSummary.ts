/** Builds the one-line summary of a change to a Kubernetes object. */

import { withoutPlaceholders } from '../../core/text/placeholderText'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { controllerOf } from '../decode/identity'
import { type Difference, differences } from './differences'
import type { ObjectDifferences } from './objectChange'
import { desiredPhrase, maxImageLength, metadataPhrase, statusPhrase } from './phrases'
import { isGrant, rbacPhrases } from './rbacSummary'

const maxLength = 300
const maxPhrases = 4

/**
 * Joins the phrases that fit the length limit, and appends the number of omitted ones. That number is a minimum if the
 * phrases cover only a part of the differences.
 */
export function joinPhrases(phrases: readonly string[], isPartial = false): string | null {
  const distinct = [...new Set(phrases)]
  const shown = distinct.slice(0, maxPhrases)
  while (shown.length > 1 && shown.join(', ').length > maxLength - 15) shown.pop()
  if (shown.length === 0) return null
  const rest = distinct.length - shown.length
  const more = rest === 0 ? '' : ` and ${isPartial ? 'at least ' : ''}${rest} more`
  return truncateSummary(shown.join(', '), maxLength - more.length) + more
}

export function truncateSummary(text: string, length = maxLength): string {
  const line = text.replace(/\s+/g, ' ')
  return line.length <= length ? line : `${line.slice(0, length - 1)}…`
}

/** Annotations that only mirror or count other changes. They are listed only if nothing else changed. */
const derivedAnnotations =
  /last-applied-configuration|deployment\.kubernetes\.io\/revision|last-change-trigger-time|\/bind-completed/

export function updateSummary(
  kind: string,
  change: ObjectDifferences,
  after: JsonObject,
  before: JsonObject,
  phraseOf: (desired: Difference) => string = desiredPhrase,
  quote = asRecorded,
): string | null {
  const special = kind === 'Event' ? eventText(after) : kind === 'Lease' ? leaseText(change, after) : null
  if (special !== null) return truncateSummary(special)
  const isDerived = (d: Difference) => derivedAnnotations.test(d.path[2] ?? '')
  const grants = grantPhrases(before, after, quote)
  const phrases = [
    ...change.metadata.filter((d) => d.path[1] === 'deletionTimestamp').map(metadataPhrase),
    ...grants,
    ...inReadingOrder(change.desired.filter((d) => grants.length === 0 || !isGrant(d))).map(phraseOf),
    ...change.metadata.filter((d) => !isDerived(d)).map(metadataPhrase),
    ...sortedByWeight(change.status).map(statusPhrase),
  ].filter((phrase) => phrase !== null)
  if (phrases.length > 0) return joinPhrases(phrases, change.isPartial)
  const fallbackPhrases = change.metadata.map(metadataPhrase).filter((phrase) => phrase !== null)
  if (fallbackPhrases.length > 0) return joinPhrases(fallbackPhrases, change.isPartial)
  return change.status.length > 0 ? statusFallback(change) : null
}

/** Sorts differences of the desired state, and names the elements of a list that was added or removed as a whole. */
export const inReadingOrder = (desired: readonly Difference[]): readonly Difference[] =>
  sortedByWeight(desired.flatMap(byElement))

function byElement(difference: Difference): Difference[] {
  const { path, before, after } = difference
  const list = before === undefined ? after : after === undefined ? before : null
  const isNamed = Array.isArray(list) && list.length > 0 && list.every((one) => isJsonObject(one) && 'name' in one)
  return isNamed ? differences(before ?? [], after ?? [], path, list.length) : [difference]
}

/** The fields to list first, in order of priority. */
const weights: readonly RegExp[] = [
  /^image$/,
  /^replicas$/,
  /^(paused|suspend|unschedulable|phase)$/,
  /^(status|ready)$/,
]

function sortedByWeight(list: readonly Difference[]): readonly Difference[] {
  const weight = (d: Difference) => {
    // Charts update labels and checksums of the template with every release.
    if (d.path.includes('metadata')) return weights.length + 1
    const last = d.path[d.path.length - 1] ?? ''
    const at = weights.findIndex((pattern) => pattern.test(last))
    return at < 0 ? weights.length : at
  }
  if (list.length < 2) return list
  return list
    .map((difference) => ({ difference, weight: weight(difference) }))
    .sort((a, b) => a.weight - b.weight)
    .map(({ difference }) => difference)
}

function statusFallback({ status, isPartial }: ObjectDifferences): string {
  const names = status.map((d) => d.path[1] ?? 'status')
  return truncateSummary(`${joinPhrases(names, isPartial)} updated`)
}

type Quote = (kind: 'name' | 'image' | 'grant', text: string) => string
const asRecorded: Quote = (_kind, text) => text

const grantPhrases = (before: JsonObject | null, after: JsonObject | null, quote: Quote) =>
  rbacPhrases(before, after).map((phrase) => quote('grant', phrase))

/** Example: `created, owner checkout-5d4, 3 replicas, image web: nginx:1.4`. */
export function createSummary(kind: string, object: JsonObject, quote = asRecorded): string {
  if (kind === 'Event') return truncateSummary(eventText(object))
  const phrases = [
    ownerPhrase(object),
    joinPhrases(grantPhrases(null, object, quote)),
    ...contentPhrases(kind, object, quote),
  ].filter((phrase) => phrase !== null)
  return truncateSummary(['created', ...phrases].join(', '))
}

export function deleteSummary(object: JsonObject | null, quote = asRecorded): string {
  const owner = object === null ? null : ownerPhrase(object)
  return truncateSummary(
    ['deleted', owner, joinPhrases(grantPhrases(object, null, quote))].filter((phrase) => phrase !== null).join(', '),
  )
}

function ownerPhrase(object: JsonObject): string | null {
  const owner = controllerOf(object)
  return owner === null ? null : `owner ${owner.name}`
}

function contentPhrases(kind: string, object: JsonObject, quote: Quote): (string | null)[] {
  const spec = isJsonObject(object.spec) ? object.spec : {}
  const replicas =
    typeof spec.replicas === 'number' ? `${spec.replicas} ${spec.replicas === 1 ? 'replica' : 'replicas'}` : null
  if (kind === 'ConfigMap') return [entriesPhrase(object, quote)]
  const template = isJsonObject(spec.template) && isJsonObject(spec.template.spec) ? spec.template.spec : spec
  return [replicas, imagesPhrase(template, quote)]
}

function entriesPhrase(object: JsonObject, quote: Quote): string | null {
  const names = [object.data, object.binaryData].flatMap((part) => (isJsonObject(part) ? Object.keys(part) : []))
  if (names.length === 0) return null
  const count = `${names.length} ${names.length === 1 ? 'key' : 'keys'}`
  return names.length > 3
    ? count
    : `${count} (${truncateSummary(names.map((name) => quote('name', name)).join(', '), 100)})`
}

function imagesPhrase(podSpec: JsonObject, quote: Quote): string | null {
  const containers = Array.isArray(podSpec.containers) ? podSpec.containers.filter(isJsonObject) : []
  const [first] = containers
  if (typeof first?.image !== 'string') return null
  const image = `image ${quote('name', String(first.name))}: ${quote('image', first.image).slice(0, maxImageLength)}`
  return containers.length === 1 ? image : `${image} and ${containers.length - 1} more containers`
}

/** Example: `Warning BackOff of Pod web-1: Back-off restarting failed container (×4)`. */
function eventText(event: JsonObject): string {
  const about = isJsonObject(event.involvedObject) ? event.involvedObject : event.regarding
  const subject = isJsonObject(about) ? ` of ${String(about.kind)} ${String(about.name)}` : ''
  const message = event.message ?? event.note
  const series = isJsonObject(event.series) ? event.series.count : event.count
  const times = typeof series === 'number' && series > 1 ? ` (×${series})` : ''
  const messageSuffix = message === undefined ? '' : `: ${withoutPlaceholders(String(message)).slice(0, 200)}`
  return `${String(event.type ?? 'Normal')} ${String(event.reason ?? 'Event')}${subject}${messageSuffix}${times}`
}

const holderName = (holder: unknown) => String(holder || 'nobody')

function leaseText(change: ObjectDifferences, lease: JsonObject): string | null {
  const spec = isJsonObject(lease.spec) ? lease.spec : {}
  const holder = change.desired.find((d) => d.path[1] === 'holderIdentity')
  if (holder !== undefined) return `holder ${holderName(holder.before)} → ${holderName(holder.after)}`
  const isEdited = change.desired.some((d) => d.path[1] !== 'renewTime' && d.path[1] !== 'acquireTime')
  if (isEdited || change.metadata.some((d) => metadataPhrase(d) !== null)) return null
  return `renewed by ${holderName(spec.holderIdentity)}`
}
