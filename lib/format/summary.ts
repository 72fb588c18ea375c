import type { Summary, SummaryCounts, SummaryEvent, SummaryLane } from '../contract'
import { ruleTitle } from './ruleTitle'
import { plural } from './units'

/** The words that the page, the reports and Markdown share for a summary. */

export const stateHeadings: Readonly<Record<SummaryEvent['state'], string>> = {
  open: 'Needs attention',
  over: 'Earlier trouble',
  routine: 'Deploys and changes',
}

const nouns: Readonly<Record<keyof SummaryCounts, readonly [one: string, many?: string]>> = {
  incidents: ['incident'],
  problems: ['Kubernetes problem'],
  failedDeploys: ['failed deploy'],
  leaderChanges: ['leader change'],
  alerts: ['alert'],
  checks: ['failed check'],
  gaps: ['recording gap'],
  deploys: ['deploy'],
  edits: ['change by a person', 'changes by people'],
}
const counted = Object.keys(nouns) as (keyof SummaryCounts)[]

/** Returns parts such as "1 incident", the most important first. */
export function countTexts(lanes: readonly SummaryLane[]): string[] {
  const totalOf = (name: keyof SummaryCounts) => lanes.reduce((sum, { counts }) => sum + counts[name], 0)
  return counted.flatMap((name) => {
    const [one, many] = nouns[name]
    const isOther = name === 'deploys' && totalOf('failedDeploys') > 0
    const bound = lanes.some(({ atLeast }) => atLeast?.includes(name)) ? 'at least ' : ''
    return totalOf(name) === 0 ? [] : bound + plural(totalOf(name), isOther ? `other ${one}` : one, many)
  })
}

/** Says what an empty range means. */
export function quietText(lanes: readonly SummaryLane[]): string {
  if (!lanes.some(({ isRecorded }) => isRecorded)) return 'Nothing was recorded in this range'
  return lanes.some(({ unanalyzed }) => unanalyzed.length > 0)
    ? 'Nothing was found, but part of this range is not analyzed for Kubernetes problems'
    : 'No incident, alert, deploy or change by a person was recorded'
}

export const totalsText = ({ lanes }: { readonly lanes: readonly SummaryLane[] }): string =>
  lanes.length === 0 ? 'No cluster is being recorded' : countTexts(lanes).join(', ') || quietText(lanes)

/** Returns "Still firing: A. Also fired: B", or an empty text. */
export function alertsText({ alerts }: Pick<SummaryEvent, 'alerts'>): string {
  const part = (label: string, isFiring: boolean) => {
    const titles = alerts.filter((one) => one.isFiring === isFiring).map(({ rule }) => ruleTitle(rule))
    return titles.length === 0 ? [] : `${label}: ${titles.join(', ')}`
  }
  return [part('Still firing', true), part('Alerts', false)].flat().join('. ')
}

/** The detail of an event and its alerts, as one text. */
export const detailText = (event: SummaryEvent): string =>
  [event.detail.replace(/\.$/, ''), alertsText(event)].filter(Boolean).join('. ')

export const sectionsOf = ({ items, omitted }: Pick<Summary, 'items' | 'omitted'>) =>
  (['open', 'over', 'routine'] as const)
    .map((state) => ({ state, events: items.filter((item) => item.state === state), omitted: omitted[state] }))
    .filter(({ events }) => events.length > 0)
