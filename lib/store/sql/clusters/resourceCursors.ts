import { int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { EpochTable } from './epochs'
import type { OwnershipTable } from './ownership'

/** Implements `ResourceCursorWriter` inside the caller's transaction. */
export function createResourceCursorTable(statements: Statements, epochs: EpochTable, owners: OwnershipTable) {
  const select = statements.select({ resource: text, revision: int64 }).from('resource_cursor WHERE epoch_id = ?')
  const remove = statements.run('DELETE FROM resource_cursor WHERE epoch_id = ? AND resource = ?')
  const put = statements.upsert('resource_cursor', 'epoch_id, resource', 'revision')

  function readOf(epochId: number): Map<string, bigint> {
    return new Map(select.all(epochId).map((row) => [row.resource, row.revision]))
  }

  return {
    read: (clusterId: number, epoch: number): ReadonlyMap<string, bigint> =>
      readOf(epochs.current(clusterId, epoch).id),
    replace(
      clusterId: number,
      epoch: number,
      ownership: Parameters<OwnershipTable['check']>[1],
      cursors: ReadonlyMap<string, bigint>,
    ): void {
      owners.check(clusterId, ownership)
      const { id } = epochs.current(clusterId, epoch)
      const known = readOf(id)
      for (const resource of known.keys()) if (!cursors.has(resource)) remove.run(id, resource)
      for (const [resource, revision] of cursors) {
        if (known.get(resource) !== revision) put.run(id, resource, revision)
      }
    },
  }
}
