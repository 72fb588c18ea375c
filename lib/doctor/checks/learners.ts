import { hourMs } from '../../core/time/lengths'
import { etcdctlStep } from '../../format/etcdctl'
import { formatSpan } from '../../format/units'
import { type Check, etcdDocs, namesOf, passed, unknown, warning } from '../check'

/** etcd publishes no limit. A learner usually catches up within minutes. */
const forgottenAfterMs = hourMs

export const learners: Check = {
  id: 'learners',
  topic: 'Members',
  title: 'Learners',
  why: 'A learner adds no fault tolerance. etcd allows one by default, so it also blocks the next replacement of a member.',
  source: `${etcdDocs}/learning/design-learner/`,
  run({ members, isComplete, nowMs }) {
    const all = members.filter(({ isLearner }) => isLearner)
    const voters = members.filter(({ isLearner, isUnstarted, problem }) => !isLearner && !isUnstarted && !problem)
    // With a password, a promotion through a follower can time out.
    const leaders = voters.filter(({ isLeader }) => isLeader)
    const targets = leaders.length > 0 ? leaders : voters
    const findings = all.flatMap(({ id = 'ID', name, isUnstarted, peerUrls, startedMs = nowMs }) => {
      const step = (text: string, verb: string) => etcdctlStep(text, targets, 'member', verb, id)
      if (isUnstarted) {
        const fix = step(`Start ${name}, or else remove it.`, 'remove')
        return { detail: `The learner ${name} at ${peerUrls.join(', ')} was added but has not started.`, fix }
      }
      if (nowMs - startedMs < forgottenAfterMs) return []
      const fix = step(`If ${name} is meant to vote, promote it.`, 'promote')
      return { detail: `${name} has been a learner for at least ${formatSpan(nowMs - startedMs)}.`, fix }
    })
    if (findings.length > 0)
      return warning(
        findings.map(({ detail }) => detail),
        ...findings.map(({ fix }) => fix),
      )
    if (!isComplete) return unknown('The member list was not read.')
    const ageless = all.filter(({ startedMs }) => startedMs === undefined)
    if (ageless.length > 0) return unknown(`It is not known since when ${namesOf(ageless)} has been a learner.`)
    return passed(all.length === 0 ? 'There is no learner.' : `${namesOf(all)} started less than an hour ago.`)
  },
}
