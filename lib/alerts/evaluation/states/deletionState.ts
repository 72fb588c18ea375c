import { deletionRequests } from '@/lib/query/changes/deletions'
import type { RecordedState } from './state'

/** For each object that still exists, the seconds since its deletion was requested. */
export const deletionHangsSeconds: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  async read(reader, cluster, { toMs }) {
    const deletions = await deletionRequests(reader, cluster, toMs)
    return ({ nowMs }) =>
      deletions
        .filter(({ row, goneMs }) => row.atMs <= nowMs && (goneMs === null || nowMs < goneMs))
        .map(({ row: { resource, namespace, name, atMs } }) => ({
          labels: { resource: resource ?? '', ...(namespace === null ? {} : { namespace }), name: name ?? '' },
          value: (nowMs - atMs) / 1000,
          details: { object: [namespace, name].filter((part) => part !== null).join('/') },
        }))
  },
}
