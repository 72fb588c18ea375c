import { isChangeEvent } from '../../../contract'
import { groupBy } from '../../../core/groupBy'
import { plural } from '../../../format/units'
import type { NotifiedAlert } from '../notification'

/** One item of a message: an alert, or the changes that one author made in one operation. */
export interface Entry {
  /** The alert that gives the entry its links and colour. */
  readonly alert: NotifiedAlert
  readonly alerts: readonly NotifiedAlert[]
  readonly summary: string
}

export const authorOf = (alert: NotifiedAlert): string | undefined =>
  isChangeEvent(alert) ? alert.annotations.change_author || 'an unknown author' : undefined

/** Whether the alert stands for the changes that exceeded a rule's limit. Only its summary has their number. */
export const countsChanges = (alert: NotifiedAlert) => isChangeEvent(alert) && alert.labels.omitted !== undefined

export const changeMsOf = ({ annotations, startsMs }: NotifiedAlert): number =>
  Date.parse(annotations.change_at ?? '') || startsMs

/** Returns the entries in reading order. A message about changes starts with the newest, and others keep their order. */
export function entriesOf(alerts: readonly NotifiedAlert[]): Entry[] {
  const ordered = alerts.every(({ annotations }) => annotations.change_id !== undefined)
    ? alerts.toSorted((a, b) => Number(b.firing) - Number(a.firing) || changeMsOf(b) - changeMsOf(a))
    : alerts
  const groups = groupBy(ordered, (one) =>
    one.operation === undefined || countsChanges(one)
      ? Symbol()
      : JSON.stringify([one.cluster, one.rule, one.severity, one.firing, one.operation.id, authorOf(one)]),
  )
  return [...groups.values()].flatMap((group) => {
    const [alert] = group
    if (alert === undefined) return []
    const { cluster, rule, operation } = alert
    const summary =
      operation === undefined || group.length === 1
        ? alert.summary
        : `${cluster}: ${rule}: ${authorOf(alert)} made ${plural(group.length, 'change')}: ${operation.title}`
    return { alert, alerts: group, summary }
  })
}

/** Every firing rule and author gets one entry before any gets a second, so that a bulk change cannot hide an edit. */
export function byImportance(entries: readonly Entry[]): Entry[] {
  const firing = entries.filter(({ alert }) => alert.firing)
  const topics = groupBy(firing, ({ alert }) => JSON.stringify([alert.rule, authorOf(alert), countsChanges(alert)]))
  return [...new Set([...[...topics.values()].flatMap((group) => group.slice(0, 1)), ...firing, ...entries])]
}
