import { formatSpan, formatTimestamp, plural } from '@/app/_client/format'
import type { StatusTone } from '@/app/_ui/StatusMark'
import type { WorkloadResponse } from '@/lib/contract'
import { healthForMs, healthTone, reachedWords } from '../workloadWords'

/** The headline of one workload: its health, for how long, and its usual time to converge. */

export interface WorkloadVerdict {
  readonly tone: StatusTone
  readonly sentence: string
  readonly reasons: string
}

export interface VerdictInput {
  readonly answer: Pick<WorkloadResponse, 'current' | 'deletedAt'>
  /** The time at which the workload is shown. */
  readonly endMs: number
  readonly live: boolean
  readonly nowMs: number
}

const HEADLINE_LENGTH = 140

const sentences = (parts: readonly (string | null)[]): string =>
  parts
    .filter((part) => part !== null && part !== '')
    .map((part) => (/[.!?]$/.test(part ?? '') ? part : `${part}.`))
    .join(' ')

export function workloadVerdict({ answer, endMs, live, nowMs }: VerdictInput): WorkloadVerdict {
  const { current, deletedAt } = answer
  if (current === null) {
    const when = deletedAt === null ? '' : ` at ${formatTimestamp(Date.parse(deletedAt), nowMs)}`
    return {
      tone: 'info',
      sentence: deletedAt === null ? 'It did not exist at this time' : `Deleted${when}`,
      reasons: 'Its history in this range is shown below.',
    }
  }
  const figures = reachedWords(current)
  const usual = current.usualConvergeMs === null ? null : `Usually converges in ${formatSpan(current.usualConvergeMs)}`
  const { healthReason, healthMessage } = current
  const isBrief = healthMessage !== null && healthMessage.length <= HEADLINE_LENGTH
  // A finding's message is self-explanatory, so the reason code is omitted.
  const isFinding = current.insights.some(({ message }) => message === healthMessage)
  const cause = [isBrief && isFinding ? null : healthReason, isBrief ? healthMessage.replace(/\.$/, '') : null]
  const headline = cause.filter((part) => part !== null && part !== current.health).join(', ') || figures
  const insights = current.insights.length
  return {
    tone: healthTone(current, endMs),
    sentence: `${current.health} for ${formatSpan(healthForMs(current, endMs))}${headline === null ? '' : `: ${headline}`}`,
    reasons: sentences([
      live ? null : `As it was at ${formatTimestamp(endMs, nowMs)}`,
      isBrief ? null : healthMessage,
      headline === figures ? null : figures,
      usual,
      insights === 0 ? null : plural(insights, 'finding'),
    ]),
  }
}
