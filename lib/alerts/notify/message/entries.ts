import { isChangeEvent } from '../../../contract'
import { groupBy } from '../../../core/groupBy'
import { kindLabelOfResource } from '../../../format/kindLabel'
import { mostImportantFirst } from '../../../format/operationOrder'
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
  alert.change && (alert.change.author || 'an unknown author')

/** Whether the alert stands for the changes that exceeded a rule's limit. */
export const countsChanges = (alert: Pick<NotifiedAlert, 'change' | 'labels'>) =>
  isChangeEvent(alert) && alert.labels.omitted !== undefined

/** Counts an alert that stands for several changes as that many. */
export const countOf = (alerts: readonly NotifiedAlert[]) =>
  alerts.reduce((sum, { changeCount = 1 }) => sum + changeCount, 0)

export const changeMsOf = ({ change, startsMs }: NotifiedAlert): number => change?.atMs ?? startsMs

/** Changes that arrive together can have the same time, so the revision decides within the second that is displayed. */
function newestFirst(a: NotifiedAlert, b: NotifiedAlert): number {
  const second = (alert: NotifiedAlert) => Math.floor(changeMsOf(alert) / 1_000)
  const revision = ({ labels, changeId }: NotifiedAlert) => Number(labels.revision ?? changeId?.split('-')[1]) || 0
  return second(b) - second(a) || revision(b) - revision(a) || changeMsOf(b) - changeMsOf(a)
}

/** Names the changed object, if the rule's labels identify it. */
export const objectOf = ({ labels: { kind, resource, namespace, name, key } }: NotifiedAlert): string | undefined =>
  name ? `${kind ?? kindLabelOfResource(resource ?? '')} ${namespace ? `${namespace}/` : ''}${name}` : key

/** Returns what the text lists. People need each change that an alert has counted, and no end of a change's window. */
export function listedAlerts(alerts: readonly NotifiedAlert[]): NotifiedAlert[] {
  const isFiring = alerts.some(({ firing }) => firing)
  return alerts
    .filter((one) => one.firing || !isFiring || !isChangeEvent(one))
    .flatMap((one) => [
      one,
      ...(one.earlierChanges ?? []).map((change) => ({ ...one, ...change, operation: undefined, brief: {} })),
    ])
}

/** Returns the entries in reading order. A message about changes starts with the newest, and others keep their order. */
export function entriesOf(alerts: readonly NotifiedAlert[]): Entry[] {
  const ordered = alerts.every(({ changeId }) => changeId !== undefined)
    ? alerts.toSorted((a, b) => Number(b.firing) - Number(a.firing) || newestFirst(a, b))
    : alerts
  const groups = groupBy(ordered, (one) =>
    one.operation === undefined || countsChanges(one)
      ? Symbol()
      : JSON.stringify([one.cluster, one.rule, one.severity, one.firing, one.operation.id, authorOf(one)]),
  )
  return [...groups.values()].flatMap((newest) => {
    const group = mostImportantFirst(
      newest,
      (one) => one.operation,
      ({ labels }) => labels.resource,
    )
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

/**
 * Every firing rule and author gets one entry before any gets a second, and then every changed object does. Neither a
 * bulk change nor a repeated one can then hide an edit.
 */
export function byImportance(entries: readonly Entry[]): Entry[] {
  const firing = entries.filter(({ alert }) => alert.firing)
  const firstOfEach = (keyOf: (entry: Entry) => unknown) =>
    [...groupBy(firing, (entry) => JSON.stringify(keyOf(entry))).values()].flatMap((group) => group.slice(0, 1))
  const topics = firstOfEach(({ alert }) => [alert.rule, authorOf(alert), countsChanges(alert)])
  const objects = firstOfEach(({ alert, alerts }) =>
    isChangeEvent(alert) ? [alert.cluster, ...new Set(alerts.map(objectOf).sort())] : alert.id,
  )
  return [...new Set([...topics, ...objects, ...firing, ...entries])]
}
