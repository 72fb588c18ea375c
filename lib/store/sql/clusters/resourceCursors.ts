import { isDeepStrictEqual } from 'node:util'
import type { ResourceCursor } from '../../interfaces/resourceCursors'
import { flag, int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { EpochTable } from './epochs'
import type { OwnershipTable } from './ownership'

/** Implements `ResourceCursorWriter` inside the caller's transaction. */
export function createResourceCursorTable(statements: Statements, epochs: EpochTable, owners: OwnershipTable) {
  const select = statements
    .select({ resource: text, revision: int64, missingSinceMs: int.orNull, isCustom: flag })
    .from('resource_cursor WHERE epoch_id = ?')
  const remove = statements.run('DELETE FROM resource_cursor WHERE epoch_id = ? AND resource = ?')
  const put = statements.inserter({
    table: 'resource_cursor',
    columns: ['epoch_id', 'resource', 'revision', 'missing_since_ms', 'is_custom'],
    update:
      'revision = excluded.revision, missing_since_ms = excluded.missing_since_ms, is_custom = excluded.is_custom',
  })

  function readOf(epochId: number): Map<string, ResourceCursor> {
    return new Map(select.all(epochId).map(({ resource, ...cursor }) => [resource, cursor]))
  }

  return {
    read: (clusterId: number, epoch: number): ReadonlyMap<string, ResourceCursor> =>
      readOf(epochs.current(clusterId, epoch).id),
    replace(
      clusterId: number,
      epoch: number,
      ownership: Parameters<OwnershipTable['check']>[1],
      cursors: ReadonlyMap<string, ResourceCursor>,
      isPartial = false,
    ): void {
      owners.check(clusterId, ownership)
      const { id } = epochs.current(clusterId, epoch)
      const known = isPartial ? new Map<string, ResourceCursor>() : readOf(id)
      for (const resource of known.keys()) if (!cursors.has(resource)) remove.run(id, resource)
      for (const [resource, cursor] of cursors) {
        if (isDeepStrictEqual(known.get(resource), cursor)) continue
        put([id, resource, cursor.revision, cursor.missingSinceMs, cursor.isCustom ? 1 : 0])
      }
    },
  }
}
