import type { Cluster, Disagreement, Member, RecoveryPlan, RecoveryStep as Step } from '../contract/plain'
import { limits } from '../core/cluster/limits'
import { stepsInCluster } from './clusterCommands'
import { hasFreeSpace, isFullOfLiveKeys, wasNeverCompacted } from './clusterHealth'
import { etcdctl, etcdctlStep, longTimeout, whereToRun } from './etcdctl'
import {
  backUp,
  cautionSteps,
  defragment,
  disarm,
  hasAlarm,
  type Installed,
  type Procedure,
  waitBeforeDefragmenting,
  withEtcdctl,
} from './procedures'
import { copyRefusing, keepStopped, savedFileOf, saveEach, showDifferences } from './recovery/comparison'
import { disagreementOf } from './recovery/disagreement'
import { distributions } from './recovery/distributions'
import { replaceMember } from './replaceMember'
import { distinctName } from './sharedIdentity'
import { formatBytes } from './units'

/** Maintenance procedures as etcdctl commands for the operator to run. etcdscope never runs them. */

/**
 * Lists the applicable procedures, most urgent first. Without a confirmed quorum, none is known to be safe.
 * The recovery plan supplies the distribution, and what the logs and the operator say about the members.
 */
export function maintenanceProcedures(
  cluster: Cluster,
  members: readonly Member[],
  plan?: Pick<RecoveryPlan, 'distribution' | 'members' | 'disagreement'>,
): readonly Procedure[] {
  if (members.length === 0 || cluster.quorum.state !== 'available' || cluster.state === 'archived') return []
  if (cluster.quorum.isPartial) return []
  const planned = (member: Member) => plan?.members.find(({ id }) => id === member.id)
  // Members that started empty are no source, and must not replace one that still has the data.
  if (members.some((one) => one.healthy && planned(one)?.origin === 'empty')) return []
  const installed = { distribution: distributions[plan?.distribution.id ?? 'plain'], members }
  const disagreement = plan?.disagreement ?? disagreementOf(cluster, members)
  if (disagreement && members.some(({ name, latencyMs }) => name === '' && latencyMs !== null)) return [awaitJoining]
  const [source, ...others] = members
    .filter((one) => one.healthy && !one.isLearner && (disagreement?.trustedIds.includes(one.id) ?? true))
    .sort((a, b) => Number(a.isLeader) - Number(b.isLeader))
  const prepared = (procedures: readonly Procedure[]) =>
    procedures
      .map((one) => ({ ...one, steps: stepsInCluster(withEtcdctl(installed, one.steps), cluster.name) }))
      .sort((a, b) => Number(b.isUrgent) - Number(a.isUrgent))
  const comparison = () => (disagreement ? [compareMembers(cluster, members, disagreement, installed)] : [])
  if (source === undefined) return prepared(comparison())
  const trusted = [source, ...others] as const
  const replacement = replaceMember({ ...installed, cluster, plan, disagreement, trusted })
  return prepared([
    ...(replacement.length > 0 ? replacement : comparison()),
    reclaimSpace(cluster, trusted, source, installed, disagreement !== undefined),
    { title: 'Back up', isUrgent: false, isRepair: false, steps: [backUp(source, installed)] },
  ])
}

/** A member can respond before the member list has its name and client URL, without which no step can save its data. */
const awaitJoining: Procedure = {
  title: 'Wait for the new member',
  isUrgent: true,
  isRepair: true,
  steps: [{ text: 'A member is still joining. Run `etcdscope recover` again in a minute, with the same flags.' }],
}

const decide =
  'Decide whose data is right, and do not replace a member before that. `etcdscope recover --intact NAME` then prints the repair, and `--damaged NAME` names a member whose data is wrong. The recovery plan on Members has the same choices.'
const decideMore =
  'Decide for the other members too. A repair needs a running member with the right data in `--intact`, and those with the wrong data in `--damaged`. If only a stopped member has the right data, add `--option rebuild`.'

/** Saves all data and shows the differences. It changes no running member, because the operator has yet to decide. */
function compareMembers(
  cluster: Cluster,
  members: readonly Member[],
  { facts, refusingIds, decidedBy }: Disagreement,
  installed: Installed,
): Procedure {
  const running = members.filter(({ latencyMs }) => latencyMs !== null)
  const voters = running.filter(({ isLearner }) => !isLearner)
  const refusing = copyRefusing(
    members.filter(({ id }) => refusingIds.includes(id)),
    installed,
  )
  const stopped = members.filter((one) => !running.includes(one) && one.name !== '')
  const steps = [
    ...(stopped.length > 0 ? [keepStopped(stopped)] : []),
    ...saveEach(running, installed),
    ...refusing.steps,
    showDifferences(cluster, [...voters.map(savedFileOf), ...refusing.files]),
    { text: decidedBy === 'operator' ? decideMore : decide },
    ...(hasAlarm(cluster, 'CORRUPT')
      ? [{ ...disarm(voters), text: `Disarm the alarm only when all members have the same data.${whereToRun(voters)}` }]
      : []),
  ]
  const lines = [...(decidedBy === null ? ['It is not known which member has the correct data.'] : []), ...facts]
  return { title: 'Compare the members', isUrgent: true, isRepair: true, lines, steps }
}

function reclaimSpace(
  cluster: Cluster,
  healthyVoters: readonly Member[],
  source: Member,
  installed: Installed & { readonly members: readonly Member[] },
  isDiverged: boolean,
): Procedure {
  const isFull = hasAlarm(cluster, 'NOSPACE')
  const mayBeFull =
    isFull ||
    (!cluster.alarmsKnown && cluster.quotaBytes !== null && cluster.dbSizeBytes !== null && !hasFreeSpace(cluster))
  const procedure = (...steps: Step[]) => {
    return {
      title: isFull ? 'Clear the NOSPACE alarm' : 'Compact and defragment',
      isUrgent: mayBeFull,
      isRepair: mayBeFull,
      ...(mayBeFull &&
        !isFull && {
          lines: ['The alarms cannot be read. NOSPACE may be raised, because a database is near its quota.'],
        }),
      steps,
    }
  }
  const isWeakened = healthyVoters.length < cluster.quorum.voters || cluster.degraded !== undefined
  const wait = waitBeforeDefragmenting({ isWeakened, isDiverged, isFull })
  if (wait !== null) return procedure(wait)
  if (isFull && hasFreeSpace(cluster)) return procedure(disarm(healthyVoters))
  const raise = isFull ? raiseSmallerQuotas(cluster, installed.members, healthyVoters) : []
  const restoreFirst = isWeakened ? cautionSteps(installed.members) : []
  if (raise.length > 0) return procedure(...restoreFirst, ...raise, disarm(healthyVoters))
  const autoCompaction = 'This cluster has never been compacted. Set --auto-compaction-retention on every member.'
  const deleteKeys =
    'Delete unneeded keys or raise --quota-backend-bytes, because compaction does not free live keys. Then open these steps again, so that the compaction includes the deletions.'
  const stillFull = 'If a database is still near its quota, delete keys and repeat, or raise --quota-backend-bytes.'
  const checkAlarms = 'List the alarms. Stop if one is CORRUPT, because disarming would clear it too.'
  return procedure(
    ...cautionSteps(installed.members),
    ...(mayBeFull && !cluster.alarmsKnown ? [etcdctlStep(checkAlarms, healthyVoters, 'alarm', 'list')] : []),
    backUp(source, installed),
    ...(isFullOfLiveKeys(cluster) ? [{ text: deleteKeys }] : []),
    ...compact(cluster, source),
    ...defragment(healthyVoters, installed),
    {
      text: `Check the new sizes. ${stillFull}`,
      command: etcdctl(healthyVoters, 'endpoint', 'status', '--write-out=table'),
    },
    ...(mayBeFull ? [disarm(healthyVoters)] : []),
    ...(wasNeverCompacted(cluster) ? [{ text: autoCompaction }] : []),
  )
}

/** One member's quota stops the whole cluster. If the data fits the quota of another, nothing needs to be discarded. */
function raiseSmallerQuotas(cluster: Cluster, members: readonly Member[], healthyVoters: readonly Member[]): Step[] {
  const { dbSizeBytes, quorum } = cluster
  if (dbSizeBytes === null) return []
  const quotas = members.flatMap((member) => {
    const bytes = member.noQuota ? Number.POSITIVE_INFINITY : member.quotaBytes
    return bytes === null ? [] : { member, bytes, hasRoom: dbSizeBytes < bytes * limits.quotaShare.disarm }
  })
  const [enough] = quotas.filter(({ hasRoom }) => hasRoom).sort((a, b) => a.bytes - b.bytes)
  const small = quotas
    .filter(({ hasRoom }) => !hasRoom)
    .sort((a, b) => Number(a.member.isLeader) - Number(b.member.isLeader))
  if (enough === undefined || small.length === 0) return []
  const [value, larger] = enough.member.noQuota ? [-1, 'none'] : [enough.bytes, formatBytes(enough.bytes)]
  const risk = healthyVoters.length > quorum.needed ? '' : ' The cluster can have no quorum until it is back.'
  return small.flatMap(({ member, bytes }) => {
    const name = distinctName(member, members)
    return [
      {
        text: `${name} has a quota of ${formatBytes(bytes)}, but ${distinctName(enough.member, members)} has ${larger}, and the largest database has ${formatBytes(dbSizeBytes)}. Set --quota-backend-bytes=${value} on ${name}, and restart it.${risk} No keys or history need to be deleted.`,
      },
      {
        text: `Check that ${name} responds again, and repeat the command until it does.`,
        command: etcdctl([member], 'endpoint', 'status', '--write-out=table'),
      },
    ]
  })
}

/** Compacts only what is already recorded, so that the history gets no gap. */
function compact({ storedRevision, compactRevision }: Cluster, source: Member): Step[] {
  if (storedRevision === null || BigInt(storedRevision) <= BigInt(compactRevision ?? 0)) return []
  const text = "Discard etcd's history up to the last revision that etcdscope has recorded."
  return [etcdctlStep(text, [source], longTimeout, 'compaction', '--physical', storedRevision)]
}
