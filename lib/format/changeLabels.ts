import type { Change, Significance } from '../contract'
import type { RoutineMark } from '../contract/history/kindIds'
import { isByOtherAccount, routineMarkOf } from '../contract/plain'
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

export const typeHint = [
  'config: the desired state changed',
  'metadata: only labels, annotations or the like changed',
  'status: a controller reported the actual state',
  'routine: everyday work of automation',
  'heartbeat: a renewal that only shows that its writer is alive',
].join('\n')

/** The name that users see. The API, URLs and rule files use the value itself. */
export function typeLabel(type: ChangeType, { isPlainKey = false } = {}): string {
  const { label, ofPlainKey = label } = typeLabels[type]
  return isPlainKey ? ofPlainKey : label
}

export function typeLabelOf(
  change: Pick<Change, 'resource' | 'name' | 'significance' | 'marks'> & { readonly op: string },
): string {
  if (isByOtherAccount(change)) return typeLabel('spec', { isPlainKey: false })
  if (change.op !== 'delete' && routineMarkOf(change) !== undefined) return 'routine'
  return typeLabel(change.op === 'delete' ? 'delete' : change.significance, { isPlainKey: !isKubernetesObject(change) })
}

const routineReasons: Readonly<Record<RoutineMark, string>> = {
  'routine-run': 'The object is a run, such as a build or a backup.',
  'routine-dependent': 'The object lives and dies with a Pod or a run.',
  'routine-scaling': 'Only the replicas of an autoscaled workload changed.',
  'routine-resource': 'Automation keeps its working state in this resource.',
  'routine-metadata': "Only a controller's labels, annotations or finalizers changed.",
}

/** Says why a change is routine work. Null if it is not. */
export function routineReasonOf(change: Pick<Change, 'marks'>): string | null {
  if (isByOtherAccount(change)) return null
  const mark = routineMarkOf(change)
  return mark === undefined ? null : routineReasons[mark]
}

/** Describes a change with the origin `resync`. */
export const foundLater = {
  label: 'found later',
  meaning: 'This write was not observed. It was found by reading all keys, when recording began or after a gap.',
} as const

/** An API server does not report how often etcd has written a key. */
export const hasVersion = ({ version }: Pick<Change, 'version'>): boolean => version !== '0'
