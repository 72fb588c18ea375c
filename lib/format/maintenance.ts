import {
  type Cluster,
  healthOf,
  type Member,
  type RecoveryPlan,
  roleOf,
  type RecoveryStep as Step,
} from '../contract/plain'
import { hasFreeSpace, isFullOfLiveKeys, wasNeverCompacted } from './clusterHealth'
import { etcdctl, initialCluster, longTimeout } from './etcdctl'
import { backUp, defragment, type Installed, waitBeforeDefragmenting, withEtcdctl } from './procedures'
import { distributions } from './recovery/distributions'
import { sh } from './shellQuote'

/** Maintenance procedures as etcdctl commands for the operator to run. etcdscope never runs them. */

export interface Procedure {
  readonly title: string
  /** True if the cluster rejects writes or serves wrong data until the procedure is complete. */
  readonly isUrgent: boolean
  /** True if it fixes a fault, and is not routine. */
  readonly isRepair: boolean
  readonly steps: readonly Step[]
}

/**
 * Lists the applicable procedures, most urgent first. Without a confirmed quorum, none is known to be safe.
 * The recovery plan supplies the distribution, and the members that the operator has given up.
 */
export function maintenanceProcedures(
  cluster: Cluster,
  members: readonly Member[],
  plan?: Pick<RecoveryPlan, 'distribution' | 'members'>,
): readonly Procedure[] {
  if (members.length === 0 || cluster.quorum.state !== 'available' || cluster.state === 'archived') return []
  if (cluster.quorum.isPartial) return []
  const healthyVoters = members
    .filter((member) => member.healthy && !member.isLearner && member.agrees !== false)
    .sort((a, b) => Number(a.isLeader) - Number(b.isLeader))
  const [source] = healthyVoters
  const isCorrupt = hasAlarm(cluster, 'CORRUPT')
  if (source === undefined || (isCorrupt && cluster.diverged.length === 0)) {
    const text = 'It is not known which member has the correct data. Compare the members before you replace one.'
    const steps = [
      {
        text,
        command: etcdctl(
          members.filter((one) => !one.isLearner),
          'endpoint',
          'hashkv',
        ),
      },
      ...(isCorrupt
        ? [{ ...disarm(members), text: 'Disarm the alarm only when all members have the same data.' }]
        : []),
    ]
    return [{ title: 'Compare the members', isUrgent: true, isRepair: true, steps }]
  }
  const installed = { distribution: distributions[plan?.distribution.id ?? 'plain'], members }
  return [
    ...replaceMember(cluster, members, healthyVoters, source, plan),
    reclaimSpace(cluster, healthyVoters, source, installed),
    { title: 'Back up', isUrgent: false, isRepair: false, steps: [backUp(source, installed)] },
  ]
    .map((one) => ({ ...one, steps: withEtcdctl(installed.distribution, one.steps) }))
    .sort((a, b) => Number(b.isUrgent) - Number(a.isUrgent))
}

/** Replaces at most one member, because membership must change one member at a time. */
function replaceMember(
  cluster: Cluster,
  members: readonly Member[],
  healthyVoters: readonly Member[],
  source: Member,
  plan: Pick<RecoveryPlan, 'distribution' | 'members'> | undefined,
): Procedure[] {
  const isGivenUp = (one: Member) =>
    plan?.members.some(({ id, state }) => id === one.id && (state === 'damaged' || state === 'gone')) === true
  const isForeign = (one: Member) =>
    !one.healthy && cluster.foreign.some(({ endpoint }) => one.clientUrls.includes(endpoint))
  const member =
    members.find(isForeign) ??
    members.find((one) => !one.healthy && isGivenUp(one)) ??
    members.find((one) => healthOf(one) === 'unhealthy') ??
    members.find((one) => one.agrees === false)
  const distribution = distributions[plan?.distribution.id ?? 'plain']
  const { replace } = distribution
  if (member === undefined || (member.peerUrls.length === 0 && replace === undefined)) return []
  const { id, name, peerUrls, agrees } = member
  const isUrgent = agrees === false || isForeign(member)
  if (!isUrgent && roleOf(member, true) === 'no leader') return [reconnect(member)]
  const title =
    name === ''
      ? `Remove ${id} if it will not be started`
      : `Replace ${name}${isUrgent || isGivenUp(member) ? '' : ' if it cannot be restarted'}`
  if (healthyVoters.length < cluster.quorum.needed) {
    const text = 'Too few other members are known to be healthy to change the membership safely. Recover them first.'
    return [{ title, isUrgent, isRepair: true, steps: [{ text }] }]
  }
  const remove = {
    text: 'Remove the member from the cluster.',
    command: etcdctl(healthyVoters, 'member', 'remove', id),
  }
  if (name === '') return [{ title, isUrgent: false, isRepair: true, steps: [remove] }]
  const alsoDown = members.filter((one) => one !== member && !one.isLearner && healthOf(one) === 'unhealthy')
  const preparation = [
    backUp(source, { distribution, members }),
    ...(alsoDown.length === 0
      ? []
      : [
          {
            text: `Start or remove ${alsoDown.map((one) => one.name || one.id).join(' and ')} first. etcd can refuse to add a member while another voter is down.`,
          },
        ]),
  ]
  const disarming =
    hasAlarm(cluster, 'CORRUPT') && cluster.diverged.every(({ memberId }) => memberId === id)
      ? [disarm(healthyVoters)]
      : []
  if (replace !== undefined) {
    const note = { text: plan?.distribution.note ?? '' }
    const steps = [note, ...preparation, ...replace(member, healthyVoters), ...disarming]
    return [{ title, isUrgent, isRepair: true, steps }]
  }
  // etcd checks the list against the cluster, so it must not have members that were removed in the meantime.
  const settings =
    alsoDown.length > 0 || members.some((one) => one.name === '')
      ? 'the initial cluster that the previous command printed and --initial-cluster-state=existing'
      : `\`${sh`--initial-cluster=${initialCluster(members)} --initial-cluster-state=existing`}\``
  const steps = [
    ...preparation,
    { text: `Stop etcd on ${name} and move its data directory to a safe place.` },
    remove,
    {
      text: 'Add it again as a learner, which does not count towards quorum.',
      command: etcdctl(healthyVoters, 'member', 'add', '--learner', `--peer-urls=${peerUrls.join(',')}`, '--', name),
    },
    {
      text: `Start etcd on ${name} with ${settings}. Change these two settings where the member has them now, because etcd rejects a variable that repeats a flag, and ignores both with a configuration file.`,
    },
    {
      text: 'When it has caught up, promote it. Replace NEW_ID with the ID that member add printed.',
      // With authentication, a follower of etcd 3.4 fails to forward this request. The leader is the last one.
      command: etcdctl(healthyVoters.slice(-1), 'member', 'promote', 'NEW_ID'),
    },
    ...disarming,
  ]
  return [{ title, isUrgent, isRepair: true, steps }]
}

/** A member that responds but has no leader is cut off from its peers. Restarting or replacing it does not help. */
function reconnect({ name, peerUrls }: Member): Procedure {
  const steps = [
    {
      text: `Check that the other members can connect to ${peerUrls.join(' and ')}, and that ${name} can connect to their peer URLs.`,
    },
    { text: `Look for rejected peer certificates in the logs of ${name} and the leader.` },
  ]
  return { title: `Reconnect ${name} to its peers`, isUrgent: false, isRepair: true, steps }
}

function reclaimSpace(
  cluster: Cluster,
  healthyVoters: readonly Member[],
  source: Member,
  installed: Installed,
): Procedure {
  const isFull = hasAlarm(cluster, 'NOSPACE')
  const procedure = (...steps: Step[]) => {
    return {
      title: isFull ? 'Clear the NOSPACE alarm' : 'Compact and defragment',
      isUrgent: isFull,
      isRepair: isFull,
      steps,
    }
  }
  const isWeakened = healthyVoters.length < cluster.quorum.voters || cluster.degraded !== undefined
  const wait = waitBeforeDefragmenting({ isWeakened, isDiverged: cluster.diverged.length > 0, isFull })
  if (wait !== null) return procedure(wait)
  if (isFull && hasFreeSpace(cluster)) return procedure(disarm(healthyVoters))
  const autoCompaction = 'This cluster has never been compacted. Set --auto-compaction-retention on every member.'
  const deleteKeys =
    'Delete unneeded keys or raise --quota-backend-bytes, because compaction does not free live keys. Then open these steps again, so that the compaction includes the deletions.'
  const stillFull = 'If a database is still near its quota, delete keys and repeat, or raise --quota-backend-bytes.'
  return procedure(
    backUp(source, installed),
    ...(isFullOfLiveKeys(cluster) ? [{ text: deleteKeys }] : []),
    ...compact(cluster, source),
    ...defragment(healthyVoters, installed),
    {
      text: `Check the new sizes. ${stillFull}`,
      command: etcdctl(healthyVoters, 'endpoint', 'status', '--write-out=table'),
    },
    ...(isFull ? [disarm(healthyVoters)] : []),
    ...(wasNeverCompacted(cluster) ? [{ text: autoCompaction }] : []),
  )
}

/** Compacts only what is already recorded, so that the history gets no gap. */
function compact({ storedRevision, compactRevision }: Cluster, source: Member): Step[] {
  if (storedRevision === null || BigInt(storedRevision) <= BigInt(compactRevision ?? 0)) return []
  const command = etcdctl([source], longTimeout, 'compaction', '--physical', storedRevision)
  return [{ text: "Discard etcd's history up to the last revision that etcdscope has recorded.", command }]
}

function disarm(members: readonly Member[]): Step {
  return { text: 'Disarm the alarm so that etcd accepts writes.', command: etcdctl(members, 'alarm', 'disarm') }
}

const hasAlarm = ({ alarms }: Cluster, type: 'NOSPACE' | 'CORRUPT') => alarms.some((alarm) => alarm.type === type)
