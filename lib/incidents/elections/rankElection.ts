import type { LeaderChange } from '../../contract'
import { assessElection, rivalsOf } from '../confidence'
import { detectorOf } from '../detectors'
import type { Election } from './election'
import { eventRules } from './eventRules'

export type ElectionCause = LeaderChange['causes'][number]

/** Causes with a lower score are dropped as noise. */
const minScore = 0.2
const maxCauses = 8
/** A cause with this score explains the change. Weak findings are then dropped as likely effects or coincidence. */
const conclusiveScore = 0.9
const minContributingScore = 0.5
/** Scales down the score of a finding on a follower, because such a problem rarely causes an election. */
const followerFactor = 0.5
/** A finding may be a coincidence, so it ranks below direct evidence such as a crash or a handover. */
const findingFactor = 0.9

/** Returns the likely causes, most likely first. Without evidence, the only cause is `unknown` with score 0. */
export function rankElection(election: Election): ElectionCause[] {
  const { change, findings } = election
  const inferred = eventRules.flatMap(({ kind, planned, find, check }) => {
    const found = planned === change.planned ? find(election) : null
    return found === null ? [] : [{ kind, ...found, check: check(election) }]
  })
  const detected = (change.planned ? [] : findings).flatMap((finding) => {
    const { detector, members, score, summary } = finding
    const kind = detectorOf[finding.kind].electionCause
    const isOnLeader = detector.isClusterWide || members.includes(change.fromName ?? '')
    const factor = findingFactor * (isOnLeader ? 1 : followerFactor)
    const check = rivalsOf(finding)?.[1] ?? 'Check whether the elections stop when this condition has ended.'
    return kind === null ? [] : [{ kind, score: score * factor, evidence: summary.replace(/\.$/, ''), check }]
  })
  const isExplained = inferred.some(({ score }) => score >= conclusiveScore)
  const causes = [...inferred, ...detected]
    .filter(({ score }) => score >= (isExplained ? minContributingScore : minScore))
    .sort((a, b) => b.score - a.score)
    .filter(({ kind }, index, all) => all.findIndex((one) => one.kind === kind) === index)
    .slice(0, maxCauses)
    .map((cause) => ({
      ...cause,
      ...assessElection(cause, election),
      score: Math.round(cause.score * 100) / 100,
    }))
  return causes.length > 0
    ? causes
    : [{ kind: 'unknown', score: 0, confidence: 'possible', check: null, evidence: noEvidenceText(election) }]
}

function noEvidenceText({ hasMetrics, change }: Election): string {
  if (change.transition === 'unobserved') return 'etcdscope was not observing the cluster when the leader changed'
  return hasMetrics
    ? 'No metric was unusual before the change'
    : 'No metrics were collected in the minute before the change'
}
