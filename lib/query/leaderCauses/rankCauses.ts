import type { LeaderChange } from '../../contract'
import { eventRules } from './eventRules'
import { measuredScore, measureRules } from './measureRules'
import type { Signals } from './signals'

export type Cause = LeaderChange['causes'][number]

/** Causes with a lower score are dropped as noise. */
const minScore = 0.1
const maxCauses = 8
/** A cause with this score explains the change. Weak signals are then dropped as likely effects or coincidence. */
const conclusiveScore = 0.9
const minContributingScore = 0.5

/** Returns the likely causes, most likely first. Without evidence, the only cause is `unknown` with score 0. */
export function rankCauses(signals: Signals): Cause[] {
  const eventCauses = eventRules.flatMap(({ kind, planned, find }) => {
    const finding = planned === signals.change.planned ? find(signals) : null
    return finding === null ? [] : [{ kind, ...finding }]
  })
  const metricCauses = measureRules.flatMap((rule): Cause[] => {
    if (signals.change.planned) return []
    const readings = (signals.readings.get(rule.signal) ?? []).map((reading) => {
      const isFromLeader = reading.memberId === signals.change.fromMemberId
      return { reading, score: measuredScore(rule, reading, isFromLeader) }
    })
    const worst = readings.reduce<(typeof readings)[number] | null>(
      (best, one) => (best === null || one.score > best.score ? one : best),
      null,
    )
    return worst === null ? [] : [{ kind: rule.kind, score: worst.score, evidence: rule.evidence(worst.reading) }]
  })
  const isExplained = eventCauses.some(({ score }) => score >= conclusiveScore)
  const causes = [...eventCauses, ...metricCauses]
    .filter(({ score }) => score >= (isExplained ? minContributingScore : minScore))
    .sort((a, b) => b.score - a.score)
    .slice(0, maxCauses)
    .map((cause) => ({ ...cause, score: Math.round(cause.score * 100) / 100 }))
  return causes.length > 0 ? causes : [{ kind: 'unknown', score: 0, evidence: noEvidenceText(signals) }]
}

function noEvidenceText({ readings, change }: Signals): string {
  if (change.transition === 'unobserved') return 'etcdscope was not observing the cluster when the leader changed'
  return [...readings.values()].some((series) => series.length > 0)
    ? 'No metric was unusual in the minute before the change'
    : 'No metrics were collected in the minute before the change'
}
