import type { CompareItem } from '../contract'

/** Whether a difference is hidden by default. Users rarely look for heartbeats, status updates and rewrites. */
export function isNoise(item: CompareItem): boolean {
  return item.significance !== 'spec' && item.significance !== 'metadata'
}
