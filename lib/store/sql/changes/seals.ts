import type { ClusterRef } from '../../interfaces/identity'
import type { SealReader } from '../../interfaces/seals'
import { createSeals, keyIdOfSeal, sealKeyId } from '../../value/seal'
import { lastSealKey } from '../clusters/keyChecks'
import { blob, int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createYielder } from '../engine/yielder'
import { defaultsSinceMs } from '../purge/defaultsSince'

/** The two columns of a change that hold its seal. The hash chain covers neither, so a seal can get a new key. */

export const sealColumns = (seal: Uint8Array | null | undefined) =>
  seal ? ([seal, keyIdOfSeal(seal)] as const) : ([null, null] as const)

const sealedChanges = ({ dialect }: Statements) => `change ${dialect.indexedBy('change_seal')}`
const epochIdsOf = (statements: Statements, { id }: ClusterRef) =>
  statements.select(int('id')).from('epoch WHERE cluster_id = ?').all(id)

export function createSealReader(statements: Statements): SealReader {
  return {
    lastSealKey: async () => lastSealKey(statements),
    sealingSinceMs: async ({ id }) => defaultsSinceMs(statements, id, 'credentials'),
    sealOf: async (cluster, { epoch, revision, ordinal }) =>
      statements
        .select(blob.orNull('seal'))
        .from(
          'change WHERE epoch_id = (SELECT id FROM epoch WHERE cluster_id = ? AND epoch = ?) AND revision = ? AND ordinal = ?',
        )
        .get(cluster.id, epoch, revision, ordinal) ?? null,
    async sealKeyIds(cluster) {
      const next = statements
        .select(int('seal_key'))
        .from(`${sealedChanges(statements)} WHERE epoch_id = ? AND seal_key > ? ORDER BY seal_key LIMIT 1`)
      const ids = new Set<number>()
      for (const epochId of epochIdsOf(statements, cluster))
        for (let id = next.get(epochId, -1); id !== undefined; id = next.get(epochId, id)) ids.add(id)
      return [...ids]
    },
  }
}

const sealsPerTransaction = 1_000

/** Returns how many seals got the first key. Each transaction is complete in itself, so a run can be interrupted. */
export async function renewSeals(
  statements: Statements,
  write: (work: () => void, cluster: ClusterRef) => void,
  cluster: ClusterRef,
  secretKeys: readonly Uint8Array[],
): Promise<number> {
  const seals = createSeals(secretKeys, cluster.id)
  const [firstId, ...otherIds] = secretKeys.map(sealKeyId)
  const page = statements.select({ revision: int64, ordinal: int, seal: blob }).from(
    `${sealedChanges(statements)} WHERE epoch_id = ? AND seal_key = ? AND revision >= ? AND (revision > ? OR ordinal > ?)
     ORDER BY revision, ordinal LIMIT ${sealsPerTransaction}`,
  )
  // A purge can have replaced the seal since it was read.
  const update = statements.run(
    'UPDATE change SET seal = ?, seal_key = ? WHERE epoch_id = ? AND revision = ? AND ordinal = ? AND seal = ?',
  )
  const yielder = createYielder()
  let count = 0
  for (const epochId of epochIdsOf(statements, cluster)) {
    for (const keyId of otherIds.filter((id) => id !== firstId)) {
      for (let last = { revision: -1n, ordinal: 0 }; ; await yielder.next()) {
        const rows = page.all(epochId, keyId, last.revision, last.revision, last.ordinal)
        if (rows.length === 0) break
        last = rows.at(-1) ?? last
        const renewed = rows.flatMap((row) => {
          const seal = seals.renew(row.seal)
          return seal === null ? [] : [{ ...row, next: seal }]
        })
        write(() => {
          for (const { next, revision, ordinal, seal } of renewed)
            update.run(...sealColumns(next), epochId, revision, ordinal, seal)
        }, cluster)
        count += renewed.length
      }
    }
  }
  return count
}
