import type { CompareItem } from '../contract'

/** Whether a difference is hidden by default. Users rarely look for heartbeats, status updates and rewrites. */
export function isNoise(item: CompareItem): boolean {
  return item.significance !== 'spec' && item.significance !== 'metadata'
}

/** What the hidden differences between two environments are. It follows "3 differences". */
export const alwaysDiffers =
  "that any two environments have, such as Helm's records, locks and references to their own namespaces"
