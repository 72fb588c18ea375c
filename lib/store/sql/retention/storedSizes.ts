import type { TimeSpan } from '../../../core/time/timeSpan'
import type { ResourceSize } from '../../interfaces/retention'
import type { ClusterRef } from '../../store'
import { createEpochReader } from '../clusters/epochReader'
import { int, int64, text } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { Statements } from '../engine/statements'

/** Estimates the stored size of changes from a sample. */

const sampleCount = 2_000n
const samplesPerBatch = 500
/** The size of a change row with its index entries. Both sizes below were measured on Kubernetes histories. */
export const rowBytes = 78
const valueHeaderBytes = 22

export const storedValueBytesSql = (alias: string) =>
  `coalesce((SELECT length(bytes) FROM value WHERE id = ${alias}.value_id), 0)`

/** Yields the sizes of changes at evenly spaced revisions. */
export async function* sampledSizes(
  statements: Statements,
  epochId: number,
  within: { readonly from: bigint; readonly to: bigint },
): AsyncGenerator<{ resource: string; significance: number; bytes: number }> {
  const { dialect } = statements
  // This is a separate query, because in a join PostgreSQL without statistics would scan the epoch for every sample.
  const following = statements
    .select(
      int64.orNull(`(SELECT revision FROM change WHERE epoch_id = ? AND revision >= CAST(place.value AS BIGINT)
      ORDER BY revision LIMIT 1)`),
    )
    .from(`${dialect.jsonItems} AS place`)
  const select = statements
    .select({
      resource: text("coalesce(l.text, '')"),
      significance: int('c.significance'),
      bytes: int(
        `${rowBytes} + coalesce(length(v.bytes) + ${valueHeaderBytes}, 0) + coalesce(length(c.fingerprint), 0) + coalesce(length(c.seal), 0)`,
      ),
    })
    .from(`change AS c LEFT JOIN key AS k ON k.id = c.key_id LEFT JOIN label AS l ON l.id = k.resource_id
       LEFT JOIN value AS v ON v.id = c.value_id
     WHERE c.epoch_id = ? AND c.ordinal = 0 AND c.revision ${dialect.inIntegers}`)
  const step = (within.to - within.from) / sampleCount + 1n
  for (let from = within.from; from <= within.to; from += step * BigInt(samplesPerBatch)) {
    const some = Array.from({ length: samplesPerBatch }, (_, at) => from + step * BigInt(at))
    const found = following.all(epochId, `[${some.filter((revision) => revision <= within.to).join()}]`)
    yield* select.all(epochId, `[${found.map(String).join()}]`)
    await nextTurn()
  }
}

export async function storedSizes(
  statements: Statements,
  cluster: ClusterRef,
  range: TimeSpan,
): Promise<ResourceSize[]> {
  const epochs = createEpochReader(statements)
  const sums = new Map<string, { changes: number; bytes: number }>()
  for (const epoch of epochs.all(cluster.id)) {
    const within = epochs.revisionsWithin(epoch, range.fromMs, range.toMs)
    if (within === null) continue
    for await (const { resource, bytes } of sampledSizes(statements, epoch.id, within)) {
      const sum = sums.get(resource) ?? { changes: 0, bytes: 0 }
      sums.set(resource, { changes: sum.changes + 1, bytes: sum.bytes + bytes })
    }
  }
  return [...sums].map(([resource, { changes, bytes }]) => ({ resource, bytesEach: bytes / changes }))
}
