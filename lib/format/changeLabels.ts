import type { Change, Significance } from '../contract'
import { isKubernetesObject } from '../core/cluster/resourceLabel'

/** A deletion is a type of its own, whatever its significance. */
export type ChangeType = Significance | 'delete'

const typeLabels: Readonly<Record<ChangeType, { readonly label: string; readonly ofPlainKey?: string }>> = {
  spec: { label: 'config' },
  metadata: { label: 'metadata', ofPlainKey: 'event' },
  status: { label: 'status' },
  heartbeat: { label: 'heartbeat' },
  none: { label: 'no change' },
  delete: { label: 'deletion' },
}

/** The name that users see. The API, URLs and rule files use the value itself. */
export function typeLabel(type: ChangeType, { isPlainKey = false } = {}): string {
  const { label, ofPlainKey = label } = typeLabels[type]
  return isPlainKey ? ofPlainKey : label
}

export function typeLabelOf(
  change: Pick<Change, 'resource' | 'name' | 'significance'> & { readonly op: string },
): string {
  return typeLabel(change.op === 'delete' ? 'delete' : change.significance, { isPlainKey: !isKubernetesObject(change) })
}

/** Describes a change with the origin `resync`. */
export const foundLater = {
  label: 'found later',
  meaning: 'This write was not observed. It was found by reading all keys, when recording began or after a gap.',
} as const

/** An API server does not report how often etcd has written a key. */
export const hasVersion = ({ version }: Pick<Change, 'version'>): boolean => version !== '0'
