import type { ChannelInput, Severity } from '../../contract'
import { dayMs } from '../../core/time/lengths'
import { firstTime, isScheduled } from './weeklySchedule'

type Hours = ChannelInput['quietHours'][number]

/** Quiet hours have a resolution of one minute, so a muted alert is checked again at the next full minute. */
export const quietStepMs = 60_000

const applying = (hours: readonly Hours[], severity: Severity) =>
  hours.filter((one) => !(one.exceptCritical && severity === 'critical'))

export function isQuiet(hours: readonly Hours[], severity: Severity, nowMs: number): boolean {
  return isScheduled(applying(hours, severity), nowMs)
}

/** Returns when the alert may be sent: `nowMs` outside quiet hours, or null if they do not end within a week. */
export function quietUntil(hours: readonly Hours[], severity: Severity, nowMs: number): number | null {
  return firstTime('outside', applying(hours, severity), nowMs, nowMs + 7 * dayMs + 1)
}
