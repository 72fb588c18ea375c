import type { RecoveryStep } from '../../contract'
import { limits } from '../../core/cluster/limits'
import { etcdctlStep, longTimeout } from '../../format/etcdctl'
import { type Check, defragmentSteps, etcdDocs, failed, namesOf, passed, unknown, warning } from '../check'
import type { Facts } from '../facts'

export const health: Check = {
  id: 'health',
  topic: 'Members',
  title: 'Health of the members',
  why: 'Each voter that is missing brings the cluster closer to losing its quorum. With an alarm, it rejects writes.',
  source: `${etcdDocs}/op-guide/failures/`,
  worksWithoutMembers: ({ problems, incidents = [] }) => problems.length + incidents.length > 0,
  run(facts) {
    const { members, problems, alarms = [], unreachable = [], incidents = [], origin, isComplete } = facts
    // The check of the learners reports those that never started.
    const expected = members.filter(({ isLearner, isUnstarted }) => !(isLearner && isUnstarted))
    const faulty = expected.filter(({ problem }) => problem)
    const details = [
      ...new Set(alarms.map((type) => `The cluster has the ${type} alarm.`)),
      ...problems,
      ...faulty.map(({ name, problem, isLearner }) => `${isLearner ? 'The learner ' : ''}${name} ${problem}.`),
      ...unreachable.map((id) => `The leader cannot reach the member ${id}. It may be a learner that never started.`),
    ]
    const isFailing =
      alarms.length + problems.length > 0 ||
      faulty.some(({ isLearner }) => !isLearner) ||
      incidents.some(({ isCritical }) => isCritical)
    // Members can respond and have a leader while a link between them is cut, or between two stalls.
    const open = incidents.map(({ id, title }) => `The incident ${id} is open. ${title}.`)
    const fix = details.length > 0 ? repairs(facts) : incidents.map(({ nextStep }) => nextStep)
    if (details.length + open.length > 0) return (isFailing ? failed : warning)([...details, ...open], ...fix)
    if (origin === 'files') return unknown('Files do not show whether the cluster is healthy now.')
    const hasUnreadAlarms = origin === 'apiserver' || (facts.areAlarmsDenied ?? true)
    const full = members.filter(
      ({ dbSizeBytes = 0, quotaBytes = 0 }) => quotaBytes > 0 && dbSizeBytes >= quotaBytes * limits.quotaShare.disarm,
    )
    if (hasUnreadAlarms && full.length > 0)
      return warning(
        [
          `The alarms could not be read. NOSPACE may be raised, because the database of ${namesOf(full)} is near its quota.`,
        ],
        ...repairs({ ...facts, alarms: ['NOSPACE'] }),
      )
    const unseen = expected.filter(({ isHealthy }) => !isHealthy)
    if (unseen.length > 0) return unknown(`There is no data from ${namesOf(unseen)}.`)
    if (facts.areAlarmsDenied) return unknown('Every member responds, but reading the alarms requires the root role.')
    if (!isComplete) return unknown('The member list was not read.')
    if (origin === 'apiserver')
      return unknown('Every member responds, but an alarm can be missed without a direct connection to etcd.')
    return passed('Every member responds and has a leader.')
  },
}

function repairs(facts: Facts): RecoveryStep[] {
  const { members, alarms = [], problems, compaction } = facts
  const voters = members.filter(({ isHealthy, isLearner }) => isHealthy && !isLearner)
  const removals = members
    .filter(({ isUnstarted, isLearner }) => isUnstarted && !isLearner)
    .map(({ name, id = 'ID' }) =>
      etcdctlStep(`Start ${name}, or else remove it. A removal needs a quorum.`, voters, 'member', 'remove', id),
    )
  const hasOtherFault =
    problems.length > 0 ||
    alarms.some((type) => type !== 'NOSPACE') ||
    members.some(({ problem, isUnstarted }) => problem && !isUnstarted)
  if (hasOtherFault || (alarms.length === 0 && removals.length === 0)) {
    const text =
      'Repair this before any other change. If the cluster is recorded, `etcdscope recover` prints the steps. Otherwise, read the log of each member.'
    return [{ text }, ...removals]
  }
  if (alarms.length === 0) return removals
  const compact = etcdctlStep(
    "Discard etcd's history. Clients that watch from an older revision must list again.",
    voters,
    longTimeout,
    'compaction',
    '--physical',
    String(compaction?.revision ?? 'REVISION'),
  )
  return [
    ...removals,
    { text: 'If live keys fill the database, delete some and run `doctor` again, or raise `--quota-backend-bytes`.' },
    ...(compaction !== undefined && compaction.revision <= compaction.compactRevision ? [] : [compact]),
    ...defragmentSteps(facts, voters),
    etcdctlStep('Disarm the alarm so that etcd accepts writes.', voters, 'alarm', 'disarm'),
  ]
}
