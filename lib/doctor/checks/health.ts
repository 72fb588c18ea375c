import { type Check, etcdDocs, failed, namesOf, passed, unknown, warning } from '../check'

export const health: Check = {
  id: 'health',
  topic: 'Members',
  title: 'Health of the members',
  why: 'Each voter that is missing brings the cluster closer to losing its quorum. With an alarm, it rejects writes.',
  source: `${etcdDocs}/op-guide/failures/`,
  run({ members, problems, unreachable = [], origin, isComplete }) {
    // The check of the learners reports those that never started.
    const expected = members.filter(({ isLearner, isUnstarted }) => !(isLearner && isUnstarted))
    const faulty = expected.filter(({ problem }) => problem)
    const details = [
      ...problems,
      ...faulty.map(({ name, problem, isLearner }) => `${isLearner ? 'The learner ' : ''}${name} ${problem}.`),
      ...unreachable.map((id) => `The leader cannot reach the member ${id}. It may be a learner that never started.`),
    ]
    const fix =
      'Repair this before any other change. If the cluster is recorded, `etcdscope recover` prints the steps. Otherwise, read the log of each member.'
    if (problems.length > 0 || faulty.some(({ isLearner }) => !isLearner)) return failed(details, fix)
    if (details.length > 0) return warning(details, fix)
    if (origin === 'files') return unknown('Files do not show whether the cluster is healthy now.')
    const unseen = expected.filter(({ isHealthy }) => !isHealthy)
    if (unseen.length > 0) return unknown(`There is no data from ${namesOf(unseen)}.`)
    return isComplete ? passed('Every member responds and has a leader.') : unknown('The member list was not read.')
  },
}
