import { alertsHref, isChangeEvent, screenHref } from '../../../contract'
import { externalHref } from '../../../core/basePath'
import { plural } from '../../../format/units'
import { isoOf, type NotifiedAlert } from '../notification'
import { authorsOf, changeMsOf, countOf, countsChanges } from './entries'
import { oneLine } from './entryText'
import type { Line } from './lines'

const rangeMarginMs = 10_000

/** Counts the alerts that a message omits, names up to `maxAuthors` of their authors and links to the full list. */
export function omissionLines(
  alerts: readonly NotifiedAlert[],
  omitted: readonly NotifiedAlert[],
  externalUrl: string,
  maxAuthors: number,
): Line[] {
  const [first] = omitted
  if (first === undefined) return []
  const authors = authorsOf(omitted)
  const names = authors.slice(0, maxAuthors).map(oneLine)
  if (names.length < authors.length) names.push(`${plural(authors.length - names.length, 'author')} not named here`)
  const { cluster, firing, changeId, isStored } = first
  const range = rangeOf(alerts.filter(isChangeEvent))
  // The alert of a change ends after minutes, but the change stays in History.
  const list = isChangeEvent(first)
    ? screenHref(cluster, 'history', range === null ? { at: changeId } : { range })
    : alertsHref(cluster, firing ? 'firing' : 'history')
  const links = isStored === false ? [] : [{ label: 'Full list', url: externalHref(externalUrl, list) }]
  return [{ text: `and ${countOf(omitted)} more${names.length === 0 ? '' : `, by ${names.join(', ')}`}.`, links }]
}

function rangeOf(changes: readonly NotifiedAlert[]): string | null {
  // The times of changes that were only counted are unknown, so a range could hide them.
  if (changes.length === 0 || changes.some(countsChanges)) return null
  const times = changes.map(changeMsOf)
  return `${isoOf(Math.min(...times) - rangeMarginMs)}..${isoOf(Math.max(...times) + rangeMarginMs)}`
}
