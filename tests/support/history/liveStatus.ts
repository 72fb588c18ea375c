import { createCollectorStatus, snapshotOf } from '../../../lib/collector'
import type { ClusterSnapshot } from '../../../lib/contract'

/** The arguments with which a collector that is up to date writes its status document. */
export function liveStatus(atMs: number, fields: Partial<ClusterSnapshot> = {}) {
  const status = createCollectorStatus(
    () => atMs,
    () => undefined,
  )
  const document: ClusterSnapshot = {
    ...snapshotOf(null, status, null),
    state: 'live',
    lagMs: 0,
    labels: {},
    ...fields,
  }
  return { state: document.state, document, atMs, shouldNotify: false }
}
