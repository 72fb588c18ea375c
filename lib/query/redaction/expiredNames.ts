import { type ChangeRecord, engineAnnotation } from '../../contract'
import type { AcknowledgeableAlert, ChangeRow, StoreReader } from '../../store'
import type { NotifiedCopy } from '../../store/interfaces/purge'
import { changeWithId } from '../changes/changeWithId'
import { candidatesFor, redactedDetails } from './earlierTexts'
import { redactedName } from './leadersToRedact'
import { differingWords, hasDefaultSummary, surroundingsOf } from './quoteFinder'

/** Besides its own texts, these can name the objects of an alert. */
export interface EarlierTexts {
  /** The summaries of the alert's transitions. */
  readonly transitions?: readonly { readonly summary: string; readonly atMs: number }[]
  readonly copies?: readonly NotifiedCopy[]
  /** The changes whose labels have a name that a profile can have given. */
  readonly records?: readonly ChangeRecord[]
}

/**
 * Returns the texts that can name an object whose history has expired. Without its key, no rule can be tried on the
 * name. `knownNames` are those whose key is known.
 */
export async function textsWithExpiredNames(
  reader: StoreReader,
  alert: AcknowledgeableAlert,
  { transitions = [], copies = [], records = [] }: EarlierTexts,
  knownNames: readonly string[],
): Promise<Set<string>> {
  const expired = new Set<string>()
  const known = new Set([...knownNames, redactedName, redactedDetails])
  for (const { id, labels: { name = redactedName } = {} } of records) {
    if (known.has(name) || expired.has(name)) continue
    const isStored = (await changeWithId(reader, alert.cluster, id)) !== null
    if (isStored) known.add(name)
    else expired.add(name)
  }
  const { namedObject, labels, annotations } = alert
  if (namedObject === undefined || labels.name !== undefined) return expired

  const summaries = [...transitions, ...copies].map((source) => ({
    source,
    text: source.summary,
    current: alert.summary,
  }))
  const templated = copies.flatMap((source) =>
    Object.entries(source.annotations)
      .filter(([field]) => !engineAnnotation.test(field))
      .map(([field, text]) => ({ source, text, current: annotations[field] ?? '' })),
  )
  // A default summary is checked as a quote of its change.
  for (const { source, text, current } of [
    ...(hasDefaultSummary(alert, alert.summary) ? [] : summaries),
    ...templated,
  ]) {
    if (text === current || text === redactedDetails || expired.has(text)) continue
    const hasName = nameFinder(text, current, namedObject.name)
    if (hasName === null || [...known].some(hasName)) continue
    const isSource = ({ key, name }: ChangeRow) => [name ?? '', Buffer.from(key).toString()].some(hasName)
    if (!(await candidatesFor(reader, alert, source, isSource)).some(isSource)) expired.add(text)
  }
  const briefs = copies.flatMap(({ brief }) => [brief?.impact ?? '', brief?.next ?? ''])
  return new Set([...expired, ...briefs.filter((brief) => [...expired].some((text) => brief.includes(text)))])
}

/** Returns a test of whether `text` has a name where `current` has its own. Null if the template has no name. */
function nameFinder(text: string, current: string, ownName: string | null): ((name: string) => boolean) | null {
  if (ownName === null) {
    // Nothing shows where a name would be.
    if (differingWords(text, current)?.length === 0) return null
    return (name) => text.includes(name) && !current.includes(name)
  }
  const places = [ownName, redactedName].flatMap((name) => surroundingsOf(current, name))
  if (places.length === 0) return null
  // The own name can also be the end of a key.
  const hasAtPlace = (name: string) => surroundingsOf(text, name).some((place) => places.includes(place))
  return (name) => hasAtPlace(name) || hasAtPlace(name.slice(name.lastIndexOf('/') + 1))
}
