import { isAboutObject, isChangeEvent } from '../../../contract'
import { createBoundedCache } from '../../../core/boundedCache'
import type { Clock } from '../../../core/clock'
import type { FailureLog } from '../../../core/failureLog'
import { timeOf } from '../../../core/time/instant'
import { operationsOfChanges } from '../../../history/changes/operationsOfChanges'
import type { ClusterRow, StoreReader } from '../../../store'
import { clusterWithId } from '../../quotes/clusterWithId'
import { type Render, rendered, renderQuotes, wordingsIn } from '../../quotes/renderQuotes'
import type { Context, Notification, NotifiedAlert } from '../notification'
import type { QueuedMessage } from '../outbox/queuedMessage'
import { bestEffort } from './bestEffort'
import { type DescribedChanges, describedChanges } from './describedChanges'
import { objectContext } from './objectContext'
import { ruleFinder, withRuleTexts } from './ruleTexts'
import { shownGroupKey } from './shownGroupKey'

export type RenderMessage = (
  message: Pick<QueuedMessage, 'key' | 'createdMs' | 'document'>,
  channel: { readonly quoteValues?: boolean | undefined },
  isRewritten?: boolean,
) => Promise<Notification>

/** Any other alert is complete when it is queued, so a page about etcd needs no read of the history. */
export const quotesHistory = (alert: NotifiedAlert): boolean =>
  alert.wordings !== undefined || alert.changeId !== undefined || isAboutObject(alert)

const cacheBytes = 4 * 1024 * 1024

/**
 * Gives a queued message its recorded text just before it is sent, under the current redaction rules and the channel's
 * current `quoteValues` (ADR 0170). A part that cannot be read in time is omitted.
 */
export function messageRenderer(
  reader: StoreReader,
  clock: Pick<Clock, 'nowMs'>,
  failureLog: FailureLog,
): RenderMessage {
  // A program must receive the same body in each attempt, unless the rules have changed.
  const attempts = createBoundedCache<string, NotifiedAlert[]>(cacheBytes)
  return async ({ key, createdMs, document }, { quoteValues = false }, isRewritten = false) => {
    const first = document.alerts.find(quotesHistory)
    if (first === undefined) return document
    const found = await bestEffort<{ cluster: ClusterRow; version: number } | null>(
      failureLog,
      'cannot read the cluster of a notification',
    )('', async () => {
      const cluster = await clusterWithId(reader, { id: first.clusterId, name: first.cluster })
      return cluster && { cluster, version: await reader.purgeCount(cluster) }
    })
    const id = `${key} ${quoteValues} ${found?.version}`
    const options = { reader, nowMs: clock.nowMs(), createdMs, quoteValues, failureLog }
    const known = isRewritten ? undefined : attempts.get(id)
    const alerts = known ?? (await renderAlerts(options, found?.cluster ?? null, document.alerts))
    attempts.set(id, alerts, 2_000 * alerts.length)
    const texts = bestEffort<readonly unknown[]>(failureLog, 'cannot check the group key of a notification')
    const readTexts = async (ids: number[]) => found && texts('', () => reader.earlierTexts(found.cluster, { ids }))
    return { ...document, ...(await shownGroupKey(document, readTexts)), alerts }
  }
}

interface Options {
  readonly reader: StoreReader
  readonly nowMs: number
  readonly createdMs: number
  readonly quoteValues: boolean
  readonly failureLog: FailureLog
}

/** All alerts of a message belong to one cluster. */
async function renderAlerts(options: Options, cluster: ClusterRow | null, alerts: readonly NotifiedAlert[]) {
  const { reader, nowMs, createdMs, quoteValues, failureLog } = options
  const scope = { reader, nowMs, version: '' }
  const ruleOf = ruleFinder(reader)
  const reading = <Result>(failure: string) => {
    const read = bestEffort<Result>(failureLog, failure)
    return async (key: string, from: (cluster: ClusterRow) => Promise<Result>) =>
      cluster && read(key, () => from(cluster))
  }
  const quoteFailure = 'cannot quote the history in a notification'
  const onError = (error: unknown) => failureLog.failed(`${quoteFailure} completely`, error)
  const changeIds = alerts
    .filter(isChangeEvent)
    .flatMap((alert) => [alert, ...(alert.earlierChanges ?? [])])
    .flatMap(({ changeId }) => changeId ?? [])
  const [render, operations] = await Promise.all([
    reading<Render>(quoteFailure)('', (row) =>
      renderQuotes({ reader, nowMs, withValues: quoteValues, isSent: true, onError }, row, alerts.flatMap(wordingsIn)),
    ),
    reading<ReadonlyMap<string, NotifiedAlert['operation']>>('cannot group the changes of a notification')('', (row) =>
      operationsOfChanges(scope, row.name, changeIds),
    ),
  ])

  const changes = reading<DescribedChanges>('cannot list the changes of a notification')
  const changesOf = (alert: NotifiedAlert) =>
    changes(`${alert.id} ${alert.changeId}`, async (row) => describedChanges(reader, row, alert, await ruleOf(alert)))
  const explanations = reading<Context | null>('cannot add the cause to a notification')
  // A failure that is over has no cause any more, so it is explained as it was.
  const explanationOf = (alert: NotifiedAlert) =>
    explanations(alert.id, ({ name }) =>
      objectContext(scope, { ...alert, cluster: name }, alert.isOver ? timeOf(createdMs) : 'now', quoteValues),
    )

  async function renderAlert(queued: NotifiedAlert): Promise<NotifiedAlert> {
    if (!quotesHistory(queued)) return queued
    const isChange = isChangeEvent(queued)
    const explanation = queued.firing && !isChange && isAboutObject(queued) ? await explanationOf(queued) : null
    // Each alert of `RBACWidened` has its own entry, because that of an operation cannot say who gained what.
    const operationOf = ({ changeId = '' }: Pick<NotifiedAlert, 'changeId'>) =>
      queued.labels.kind === undefined ? operations?.get(changeId) : undefined
    const earlierChanges = queued.earlierChanges?.map((one) => ({ ...one, operation: operationOf(one) }))
    const alert = {
      ...(render ? rendered(queued, render) : queued),
      ...(explanation && { ...explanation, brief: { health: queued.brief?.health, ...explanation.brief } }),
      ...(isChange && { operation: operationOf(queued) }),
      ...(earlierChanges && { earlierChanges }),
    }
    const described = { ...alert, ...((alert.earlierChanges || alert.needsDescription) && (await changesOf(alert))) }
    if (!alert.firing) return described
    return { ...described, brief: withRuleTexts(described, await ruleOf(alert).catch(() => undefined), null) }
  }
  return Promise.all(alerts.map(renderAlert))
}
