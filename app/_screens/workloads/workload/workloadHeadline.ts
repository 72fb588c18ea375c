import { formatSpan, formatTimestamp, plural } from '@/app/_client/format'
import type { Explanation, WorkloadResponse } from '@/lib/contract'
import type { HeadlineText } from '@/lib/format/overviewSummary'
import { shownMessage, shownReason } from '../shownReason'
import { formatReplicaProgress, healthForMs, healthLabel, healthTone } from '../workloadLabels'

/** The headline of one workload: its health, for how long, and its usual time to converge. */

export interface WorkloadHeadlineInput {
  readonly workload: Pick<WorkloadResponse, 'current' | 'deletedAt'>
  /** The time at which the workload is shown. */
  readonly endMs: number
  readonly live: boolean
  readonly nowMs: number
  /** The problem that the Cause panel explains. It can be outside the workload, such as in its Service. */
  readonly symptom?: Explanation['symptom'] | undefined
}

const HEADLINE_LENGTH = 140

const joinSentences = (parts: readonly (string | null)[]): string =>
  parts
    .filter((part) => part !== null && part !== '')
    .map((part) => (/[.!?]$/.test(part ?? '') ? part : `${part}.`))
    .join(' ')

export function workloadHeadline({ workload, endMs, live, nowMs, symptom }: WorkloadHeadlineInput): HeadlineText {
  const { current, deletedAt } = workload
  if (current === null) {
    const when = deletedAt === null ? '' : ` at ${formatTimestamp(Date.parse(deletedAt), nowMs)}`
    return {
      tone: 'info',
      sentence: deletedAt === null ? 'It did not exist at this time' : `Deleted${when}`,
      reasons: 'Its history in this range is shown below.',
    }
  }
  const progress = formatReplicaProgress(current)
  const usual = current.usualConvergeMs === null ? null : `Usually converges in ${formatSpan(current.usualConvergeMs)}`
  // The Cause panel below has the details of a crash.
  const isExplained = symptom != null && current.insights.some(({ kind }) => kind === 'PodsCrashing')
  const healthMessage = isExplained ? null : shownMessage(current)
  const isBrief = healthMessage !== null && healthMessage.length <= HEADLINE_LENGTH
  const cause = [shownReason(current), isBrief ? healthMessage.replace(/\.$/, '') : null]
  const detail = cause.filter((part) => part !== null && part !== healthLabel(current)).join(', ') || progress
  const insights = current.insights.length
  const asOf = live ? null : `As it was at ${formatTimestamp(endMs, nowMs)}`
  if (current.health === 'Healthy' && symptom != null) {
    return {
      tone: 'warn',
      sentence: `Healthy, but ${symptom.summary}`,
      reasons: joinSentences([asOf, progress, 'The health status does not cover this problem']),
    }
  }
  return {
    tone: healthTone(current, endMs),
    sentence: `${healthLabel(current)} for ${current.healthSinceIsBound ? 'at least ' : ''}${formatSpan(healthForMs(current, endMs))}${detail === null ? '' : `: ${detail}`}`,
    reasons: joinSentences([
      asOf,
      isBrief ? null : healthMessage,
      detail === progress ? null : progress,
      usual,
      insights === 0 ? null : plural(insights, 'finding'),
    ]),
  }
}
