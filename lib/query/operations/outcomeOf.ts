import type { ChangeOperation } from '../../contract'
import { bytesOfText } from '../../core/text/keyBytes'
import { helmReleaseOf } from '../../format/helmRelease'
import { formatSpan } from '../../format/units'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import { keptValueAt } from '../../history/common/keptValue'
import { recordedObject } from '../../history/common/recordedObject'
import type { Scope } from '../../history/common/scope'
import { releaseStatusOf } from '../../history/workloads/releaseStatusOf'
import { hasSyncFailed, runningSyncIn } from '../../kubernetes/dependencies/syncs'
import type { ClusterRow } from '../../store/store'
import { leadFirst, type Rollout } from './rolloutsOf'

type Outcome = ChangeOperation['outcome']

const ofRollouts = {
  converged: { state: 'succeeded', text: 'Rolled out' },
  superseded: { state: 'replaced', text: 'Replaced' },
  'rolled-back': { state: 'replaced', text: 'Rolled back' },
  deleted: { state: 'replaced', text: 'Deleted' },
  failed: { state: 'failed', text: 'Did not finish' },
} as const

/** The outcome of the rollouts alone. Null if there are none. */
export function rolloutOutcome(rollouts: readonly Rollout[], nowMs: number): Outcome | null {
  const [lead] = leadFirst(rollouts)
  if (lead?.outcome !== 'in-progress') return lead === undefined ? null : ofRollouts[lead.outcome]
  return { state: 'running', text: `In progress for ${formatSpan(Math.max(0, nowMs - lead.startedMs))}` }
}

/** How a whole operation ended. Without `--wait`, Helm says "deployed" before any Pod has started. */
export async function outcomeOf(
  scope: Scope,
  cluster: ClusterRow,
  writes: readonly GroupedChange[],
  rollouts: readonly Rollout[],
): Promise<Outcome> {
  const reported = reportOfHelm(writes) ?? (await reportOfSync(scope, cluster, writes))
  const rolledOut = rolloutOutcome(rollouts, scope.nowMs)
  if (reported?.state === 'failed') return reported
  if (rolledOut !== null) return rolledOut.state === 'succeeded' ? (reported ?? rolledOut) : rolledOut
  const isUnseen = ({ origin, atSource, grouping }: GroupedChange) =>
    grouping?.operation === undefined && (origin === 'resync' || atSource !== 'observed')
  if (writes.every(isUnseen))
    return { state: 'unknown', text: 'It was recorded afterwards, so the rest of its operation is unknown' }
  return reported ?? { state: 'applied', text: 'Applied' }
}

/** Null unless it has failed or has no end. */
function reportOfHelm(writes: readonly GroupedChange[]): Outcome | null {
  const { version, action } = writes[0]?.grouping?.operation?.release ?? {}
  const record = writes.find((one) => version !== undefined && helmReleaseOf(one)?.version === version)
  const status = (record && releaseStatusOf(record.row)) ?? ''
  if (status === 'failed') return { state: 'failed', text: `Helm reports that the ${action} failed` }
  return /^(pending|uninstalling)/.test(status) ? { state: 'unknown', text: 'Helm has not reported its end' } : null
}

const maxVersions = 100

/** Null unless it has failed or has no end. */
async function reportOfSync(
  scope: Scope,
  cluster: ClusterRow,
  [last]: readonly GroupedChange[],
): Promise<Outcome | null> {
  const sync = last?.grouping?.operation?.sync
  if (last === undefined || sync === undefined) return null
  const { epoch, revision } = last.row
  const filter = { epoch, key: bytesOfText(sync.key), fromRevision: revision + 1n }
  for (const row of await scope.reader.changes(cluster, filter, { order: 'asc', limit: maxVersions, after: null })) {
    const version = await keptValueAt(scope.reader, cluster, epoch, row.key, row.revision)
    const object = version && recordedObject(version)
    if (!object) break
    if (hasSyncFailed(object, sync.id)) return { state: 'failed', text: 'The sync failed' }
    if (runningSyncIn(object) !== sync.id) return null
  }
  return { state: 'unknown', text: 'The end of the sync is not recorded' }
}
