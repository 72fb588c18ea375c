import type { WorkloadItem } from '@/lib/contract'
import { insightLabels } from './workloadLabels'

/** These codes of kstatus appear in no Kubernetes object. Their message says the same with numbers. */
export const isCountReason = (reason: string): boolean => /^(Less[A-Z]\w+|ExtraPods)$/.test(reason)

/** Returns the reason to show before a workload's message, or null if it is a code that Kubernetes does not use. */
export function shownReason({ healthReason: reason, healthMessage, insights }: WorkloadItem): string | null {
  if (reason === null) return null
  const kind = insights.find((one) => one.kind === reason)?.kind
  if (healthMessage === null) return kind === undefined ? reason : insightLabels[kind]
  return kind !== undefined || isCountReason(reason) ? null : reason
}
