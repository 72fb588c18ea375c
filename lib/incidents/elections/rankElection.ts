import type { LeaderChange } from '../../contract'
import { contains, widened } from '../../core/time/timeSpan'
import { detectorOf } from '../detectors'
import { convincingScore, type DetectorFinding } from '../finding'
import { stepMs } from '../timeline/sampleGrid'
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
  const observed = eventRules.flatMap(({ kind, planned, find, check }) => {
    const found = planned === change.planned ? find(election) : null
    return found === null ? [] : [{ kind, ...found, check: check?.(election) ?? null }]
  })
  const detected = (change.planned ? [] : findings).flatMap((finding) => {
    const { detector, members, score, summary } = finding
    const { electionCause: kind, rivals } = detectorOf[finding.kind]
    const isOnLeader = detector.isClusterWide || members.includes(change.fromName ?? '')
    const factor = findingFactor * (isOnLeader ? 1 : followerFactor)
    const doubt =
      (!finding.isConfirmed && (finding.rivals ?? rivals)?.[1]) ||
      'Check whether the elections stop when this condition has ended.'
    const check = observed.length === 0 && isSoleCause(finding, election) ? null : doubt
    return kind === null ? [] : [{ kind, score: score * factor, evidence: summary.replace(/\.$/, ''), check }]
  })
  const isExplained = observed.some(({ score }) => score >= conclusiveScore)
  const causes = [...observed, ...detected]
    .filter(({ score }) => score >= (isExplained ? minContributingScore : minScore))
    .sort((a, b) => b.score - a.score)
    .filter(({ kind }, index, all) => all.findIndex((one) => one.kind === kind) === index)
    .slice(0, maxCauses)
    .map((cause) => ({
      ...cause,
      confidence: cause.check === null ? ('confirmed' as const) : ('possible' as const),
      score: Math.round(cause.score * 100) / 100,
    }))
  return causes.length > 0
    ? causes
    : [{ kind: 'unknown', score: 0, confidence: 'possible', check: null, evidence: noEvidenceText(election) }]
}

/**
 * Even a confirmed condition may only have coincided with the election. It is the cause if it was on the old leader, had
 * already begun, was bad enough to notify, and nothing else on that leader can cause an election.
 */
function isSoleCause(finding: DetectorFinding, { change, findings, lastLedMs }: Election): boolean {
  const suspects = findings.filter(
    ({ kind, score, members, detector }) =>
      detectorOf[kind].electionCause !== null &&
      score >= convincingScore &&
      (detector.isClusterWide || members.includes(change.fromName ?? '')),
  )
  return (
    finding.isConfirmed === true &&
    !finding.detector.isClusterWide &&
    finding.members.includes(change.fromName ?? '') &&
    contains(widened(finding, stepMs), lastLedMs) &&
    (finding.opens === 'warning' || finding.opens === 'critical') &&
    suspects.every((one) => one === finding)
  )
}

function noEvidenceText({ hasMetrics, change }: Election): string {
  if (change.transition === 'unobserved') return 'etcdscope was not observing the cluster when the leader changed'
  return hasMetrics
    ? 'No metric was unusual before the change'
    : 'No metrics were collected in the minute before the change'
}
