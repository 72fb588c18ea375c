import { isChangeEvent } from '../../../contract'
import { groupBy } from '../../../core/groupBy'
import { kindLabelOfResource } from '../../../format/kindLabel'
import { distinctAuthors, operationSentence } from '../../../format/notice'
import { mostImportantFirst } from '../../../format/operationOrder'
import type { NotifiedAlert } from '../notification'

/** One item of a message: an alert, or the changes of one operation. */
export interface Entry {
  /** The alert that gives the entry its links and colour. */
  readonly alert: NotifiedAlert
  readonly alerts: readonly NotifiedAlert[]
  readonly summary: string
}

export const authorsOf = (alerts: readonly NotifiedAlert[]): string[] =>
  distinctAuthors(alerts.flatMap(({ change }) => change?.author ?? []))

/** Whether the alert stands for the changes that exceeded a rule's limit. */
export const countsChanges = (alert: Pick<NotifiedAlert, 'change' | 'labels'>) =>
  isChangeEvent(alert) && alert.labels.omitted !== undefined

/** An alert that only counts changes is none, because it cannot name the grant. */
export const isGrant = (alert: NotifiedAlert) => alert.change?.widensAccess === true && !countsChanges(alert)

const grantsFirst = (a: NotifiedAlert, b: NotifiedAlert) => Number(isGrant(b)) - Number(isGrant(a))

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
      ...(one.earlierChanges ?? []).map((change) => ({ ...one, operation: undefined, ...change, brief: {} })),
    ])
}

/** Returns the entries in reading order. A message about changes starts with its grants and then the newest, and others keep their order. */
export function entriesOf(alerts: readonly NotifiedAlert[]): Entry[] {
  const ordered = alerts.every(({ changeId }) => changeId !== undefined)
    ? alerts.toSorted((a, b) => Number(b.firing) - Number(a.firing) || grantsFirst(a, b) || newestFirst(a, b))
    : alerts
  const groups = groupBy(ordered, (one) =>
    one.operation === undefined || countsChanges(one)
      ? Symbol()
      : JSON.stringify([one.cluster, one.rule, one.severity, one.firing, one.operation.id]),
  )
  return [...groups.values()].flatMap((newest) => {
    const group = mostImportantFirst(
      newest,
      (one) => one.operation,
      ({ labels }) => labels.resource,
    ).sort(grantsFirst)
    const [alert] = group
    if (alert === undefined) return []
    const { cluster, rule, operation } = alert
    const summary =
      operation === undefined || group.length === 1
        ? alert.summary
        : `${cluster}: ${rule}: ${operationSentence({ ...operation, authors: authorsOf(group), changes: group.length, widensAccess: isGrant(alert) })}`
    return { alert, alerts: group, summary }
  })
}

/**
 * Every firing rule and author gets one entry before any gets a second. Then the other grants do, and then every changed
 * object. Neither a bulk change nor a repeated one can then hide an edit or a grant.
 */
export function byImportance(entries: readonly Entry[]): Entry[] {
  const firing = entries.filter(({ alert }) => alert.firing)
  const firstOfEach = (keyOf: (entry: Entry) => unknown) =>
    [...groupBy(firing, (entry) => JSON.stringify(keyOf(entry))).values()].flatMap((group) => group.slice(0, 1))
  const topics = firstOfEach(({ alert, alerts }) => [alert.rule, authorsOf(alerts), countsChanges(alert)])
  const grants = firing.filter(({ alert }) => isGrant(alert))
  const objects = firstOfEach(({ alert, alerts }) =>
    isChangeEvent(alert) ? [alert.cluster, ...new Set(alerts.map(objectOf).sort())] : alert.id,
  )
  return [...new Set([...topics, ...grants, ...objects, ...firing, ...entries])]
}
