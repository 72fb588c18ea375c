import { dimensionCodes, FIRST_INSIGNIFICANT } from '../../../codes'
import type { Insert, Statements } from '../../engine/statements'

export const coarseWidth = 600
/** The bucket widths of the activity rollup in seconds. It can serve a chart whose step is a multiple of a width. */
export const activityWidths = [10, coarseWidth] as const
/** The label ID for a change without a resource, namespace or manager. */
export const NO_LABEL = 0

export interface CountedChange {
  readonly atMs: number
  readonly resourceId: number | null
  readonly namespaceId: number | null
  readonly managerId: number | null
  readonly op: number
  readonly significance: number
  readonly valueBytes: number
}

export type ActivityTally = ReturnType<typeof createActivityTally>

interface Sum {
  changes: number
  bytes: number
  meaningless: number
}

const activityRows: Insert = {
  table: 'activity',
  columns: ['cluster_id', 'width', 'dimension', 'bucket', 'label_id', 'changes', 'bytes', 'meaningless'],
  update: `changes = activity.changes + excluded.changes, bytes = activity.bytes + excluded.bytes,
    meaningless = activity.meaningless + excluded.meaningless`,
}

/** Counts the changes of one transaction in memory and adds them to the roll-up in the same transaction. */
export function createActivityTally(statements: Statements) {
  const upsert = statements.inserter(activityRows)
  // Each width maps a bucket number to that bucket's sums. A sum's key is `label * dimensions + dimension`.
  const widths = activityWidths.map((seconds) => ({ seconds, buckets: new Map<number, Map<number, Sum>>() }))
  const dimensions = dimensionCodes.length

  function add(bucket: Map<number, Sum>, slot: number, change: CountedChange): void {
    let sum = bucket.get(slot)
    if (sum === undefined) {
      sum = { changes: 0, bytes: 0, meaningless: 0 }
      bucket.set(slot, sum)
    }
    sum.changes++
    sum.bytes += change.valueBytes
    if (change.significance >= FIRST_INSIGNIFICANT) sum.meaningless++
  }

  return {
    count(change: CountedChange): void {
      for (const { seconds, buckets } of widths) {
        const number = Math.floor(change.atMs / (seconds * 1000))
        let bucket = buckets.get(number)
        if (bucket === undefined) {
          bucket = new Map()
          buckets.set(number, bucket)
        }
        add(bucket, (change.resourceId ?? NO_LABEL) * dimensions, change)
        add(bucket, (change.namespaceId ?? NO_LABEL) * dimensions + 1, change)
        add(bucket, (change.managerId ?? NO_LABEL) * dimensions + 2, change)
        add(bucket, change.op * dimensions + 3, change)
        add(bucket, change.significance * dimensions + 4, change)
      }
    },
    write(clusterId: number): void {
      for (const { seconds, buckets } of widths) {
        for (const [number, bucket] of buckets) {
          for (const [slot, sum] of bucket) {
            const label = Math.floor(slot / dimensions)
            const { changes, bytes, meaningless } = sum
            upsert([clusterId, seconds, slot % dimensions, number, label, changes, bytes, meaningless])
          }
        }
        buckets.clear()
      }
    },
  }
}
