import type { SourceOfType } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { shortenError } from '../../core/text/shortenError'
import { mapInBatches } from '../../history/common/mapInBatches'
import { withAddedInsights } from '../../history/workloads/addedInsights'
import { insightMessage } from '../../history/workloads/insightItems'
import { forMessage } from '../../kubernetes/redact/forMessage'
import type { RolloutRow, StoredInsight } from '../../store'
import { insightsAt } from '../../store/interfaces/workloads'
import { type QuoteContext, type ReadSources, unlessExpired } from './quoteContext'

type Source = SourceOfType<'workload'>

/** The details of these insights have only names, images and numbers. */
const kindsWithoutErrors: readonly StoredInsight['kind'][] = [
  'PodsImage',
  'PodsCrashing',
  'PodsGated',
  'PodsTerminating',
  'NodeNotReady',
  'LoadBalancerPending',
  'EndpointsEmpty',
  'VolumePending',
  'CronJobMissed',
  'JobLong',
  'JobOverdue',
  'ComponentStopped',
]

const kindsWithoutCause: readonly StoredInsight['kind'][] = ['Flapping', 'StaleConfig', 'RenewalOverdue']

const maxMessageLength = 2_000

export const lastRolloutOf = (rollouts: readonly RolloutRow[], atMs: number) =>
  rollouts.findLast(({ startedMs, cause }) => startedMs <= atMs && cause !== 'baseline' && cause !== 'run')

/** Reads why workloads were failing. The alerts of one evaluation share their point, and therefore their reads. */
export const workloadErrors: ReadSources<'workload'> = async (context, sources) => {
  const points = groupBy(sources, ({ epoch, revision, atMs }) => `${epoch} ${revision} ${atMs}`)
  const found = await mapInBatches([...points.values()], (own) => errorsAt(context, own).catch(unlessExpired))
  const errors = new Map(found.flatMap((pairs) => pairs ?? []))
  return sources.map((source) => {
    const error = errors.get(source)
    return error ? { text: shortenError(error, maxMessageLength) } : null
  })
}

async function errorsAt({ reader, cluster, withValues }: QuoteContext, sources: readonly Source[]) {
  const [first] = sources
  if (first === undefined) return []
  const point = { ...first, revision: BigInt(first.revision) }
  const { epoch, revision, atMs } = point
  const keyIds = sources.map(({ keyId }) => keyId)
  const rows = await reader.trackedAt(cluster, epoch, revision, 'workload', { keyIds })
  const explained = await withAddedInsights(reader, cluster, point, rows)
  const causes = new Map(explained.map(({ keyId, step }) => [keyId, rootCauseOf(step.insights, atMs, withValues)]))
  // The error of the Pods is preferred, because a missed deadline is only its consequence.
  const unexplained = sources.flatMap(({ keyId, rollout }) => (rollout && !causes.get(keyId) ? keyId : []))
  const rollouts = unexplained.length === 0 ? [] : await reader.rollouts(cluster, epoch, unexplained, revision)
  const failureOf = (keyId: number) => {
    const own = rollouts.filter((rollout) => rollout.keyId === keyId)
    return failureIn(lastRolloutOf(own, atMs), withValues)
  }
  return sources.map(
    (source) => [source, causes.get(source.keyId) ?? (source.rollout && failureOf(source.keyId))] as const,
  )
}

/** Returns the most specific known cause, such as "Its pods cannot be created: …", or null if there is none. */
function rootCauseOf(insights: readonly StoredInsight[], atMs: number, withValues: boolean): string | null {
  const known = insightsAt(insights, atMs).filter(({ kind }) => !kindsWithoutCause.includes(kind))
  const first = known.find(({ kind }) => kind === 'PodsRefused') ?? known[0]
  if (first === undefined) return null
  const kind = kindsWithoutErrors.includes(first.kind) ? 'words' : 'error'
  return insightMessage(withValues ? first : { ...first, detail: forMessage(kind, first.detail) })
}

function failureIn(rollout: RolloutRow | undefined, withValues: boolean): string | null {
  const { reason = '', message } = (rollout?.outcome === 'failed' && rollout.failures.at(-1)) || {}
  if (!message) return null
  return withValues ? `${reason}: ${message}` : `${forMessage('words', reason)}: ${forMessage('error', message)}`
}
