import type { WorkloadItem } from '@/lib/contract'
import { insightLabels } from './workloadLabels'

/** Matches reasons such as `LessReplicas`, which kstatus generates. They only repeat the counts in the message. */
export const isCountReason = (reason: string): boolean => /^(Less[A-Z]\w+|ExtraPods)$/.test(reason)

/**
 * Returns the reason to show before the health message. If there is a message, two kinds of reason are omitted: those
 * that match `isCountReason`, and those that name one of the workload's findings (`insights`).
 */
export function shownReason({ healthReason: reason, healthMessage, insights }: WorkloadItem): string | null {
  if (reason === null) return null
  const kind = insights.find((one) => one.kind === reason)?.kind
  if (healthMessage === null) return kind === undefined ? reason : insightLabels[kind]
  return kind !== undefined || isCountReason(reason) ? null : reason
}

/** Returns a workload's message. Null if it only spells out the reason, as "Progress deadline exceeded" does. */
export function shownMessage(item: WorkloadItem): string | null {
  const letters = (text: string | null) => text?.replace(/[ .]/g, '').toLowerCase()
  return letters(item.healthMessage) === letters(shownReason(item)) ? null : item.healthMessage
}
