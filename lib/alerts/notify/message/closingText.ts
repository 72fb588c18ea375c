import { alertsHref, isChangeEvent, leaderChurnRule, screenHref } from '../../../contract'
import { externalHref } from '../../../core/basePath'
import { plural } from '../../../format/units'
import { isoOf, type NotifiedAlert } from '../notification'
import { authorOf, changeMsOf, countsChanges } from './entries'
import { oneLine, statusLine } from './entryText'
import type { Line } from './lines'
import { shorten } from './shorten'

const churnRules = [leaderChurnRule, 'etcdHighNumberOfLeaderChanges']
const churnLength = 250
const rangeMarginMs = 10_000

/** Churn that joins an incident has no message of its own, so it is stated even if its line was cut from `shown`. */
export function churnLines(alerts: readonly NotifiedAlert[], shown: string): string[] {
  const churn = alerts.filter(({ rule }) => churnRules.includes(rule))
  const joined = churn.length < alerts.length ? (churn.find(({ firing }) => firing) ?? churn[0]) : undefined
  const ofIncident = alerts.find((alert) => alert.churn !== undefined)?.churn
  return [
    ...(ofIncident === undefined || shown.includes(ofIncident) ? [] : [ofIncident]),
    ...(joined === undefined || shown.includes(joined.summary) ? [] : [statusLine(joined, joined.summary)]),
  ].map((line) => shorten(oneLine(line), churnLength))
}

/** Counts the alerts that a message omits, names up to `maxAuthors` of their authors and links to the full list. */
export function omissionLines(
  alerts: readonly NotifiedAlert[],
  omitted: readonly NotifiedAlert[],
  externalUrl: string,
  maxAuthors: number,
): Line[] {
  const [first] = omitted
  if (first === undefined) return []
  const authors = [...new Set(omitted.flatMap((alert) => authorOf(alert) ?? []))]
  const names = authors.slice(0, maxAuthors).map(oneLine)
  if (names.length < authors.length) names.push(`${plural(authors.length - names.length, 'author')} not named here`)
  const { cluster, firing, annotations, isStored } = first
  const range = rangeOf(alerts.filter(isChangeEvent))
  // The alert of a change ends after minutes, but the change stays in History.
  const list = isChangeEvent(first)
    ? screenHref(cluster, 'history', range === null ? { at: annotations.change_id } : { range })
    : alertsHref(cluster, firing ? 'firing' : 'history')
  return [
    `and ${omitted.length} more${names.length === 0 ? '' : `, by ${names.join(', ')}`}`,
    ...(isStored === false ? [] : [{ label: 'Full list', url: externalHref(externalUrl, list) }]),
  ]
}

function rangeOf(changes: readonly NotifiedAlert[]): string | null {
  // The times of changes that were only counted are unknown, so a range could hide them.
  if (changes.length === 0 || changes.some(countsChanges)) return null
  const times = changes.map(changeMsOf)
  return `${isoOf(Math.min(...times) - rangeMarginMs)}..${isoOf(Math.max(...times) + rangeMarginMs)}`
}
