import { codeOf, linkCodes } from '../../codes'
import { idOfName } from '../../interfaces/redaction'
import { newestSeq } from '../chain/historyHead'
import { createLabelReader } from '../clusters/labels'
import { blob, int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/**
 * Replaces object names. A name is stored once per key, and a hash chain link reads it from the key's first later
 * `key_before` row, or else from the key. A purge therefore moves such a row along with the links that it has rewritten.
 */

const maxSeq = 2 ** 31 - 1

/** Gives the key this name in link number `seq`. Earlier links with the same name must have been rewritten. */
export function renameThrough(statements: Statements, keyId: number, seq: number, name: string): void {
  const columns = { resourceId: int.orNull, namespaceId: int.orNull }
  const described =
    statements.select(columns).from('key_before WHERE key_id = ? AND seq > ? ORDER BY seq LIMIT 1').get(keyId, seq) ??
    statements.select(columns).from('key WHERE id = ?').get(keyId)
  statements
    .upsert('key_before', 'key_id, seq', 'resource_id, namespace_id, name_tail, name')
    .run(keyId, seq + 1, described?.resourceId ?? null, described?.namespaceId ?? null, null, name)
  dropRepeated(statements, keyId, seq + 1, name, described?.resourceId ?? null)
}

/** Each row ends a run of retention, so one that says the same as the row after it is deleted. */
function dropRepeated(statements: Statements, keyId: number, seq: number, name: string, resourceId: number | null) {
  statements
    .run(`DELETE FROM key_before WHERE key_id = ? AND name = ? AND resource_id = ?
      AND seq = (SELECT max(seq) FROM key_before WHERE key_id = ? AND seq < ?)`)
    .run(keyId, name, resourceId, keyId, seq)
}

/** How far the hash chain reached before a purge read it. */
export interface ChainEnd {
  readonly seq: number
  readonly epoch: { readonly id: number; readonly epoch: number }
  /** Later links can cover this revision and later ones. */
  readonly openRevision: bigint
}

const coveringCodes = (['append', 'resync', 'adopted', 'thinned'] as const).map((kind) => codeOf(linkCodes, kind))

export function chainEndOf(statements: Statements, clusterId: number): ChainEnd | null {
  const seq = newestSeq(statements, clusterId)
  const last = statements
    .select({ id: int('e.id'), epoch: int('e.epoch'), throughRevision: int64, throughOrdinal: int.orNull })
    .from(`chain_link AS l JOIN epoch AS e ON e.id = l.epoch_id
      WHERE l.cluster_id = ? AND l.seq <= ? AND l.kind IN (${coveringCodes.join(', ')}) ORDER BY l.seq DESC LIMIT 1`)
    .get(clusterId, seq)
  if (last === undefined) return null
  const { throughRevision, throughOrdinal, ...epoch } = last
  return { seq, epoch, openRevision: throughOrdinal === null ? throughRevision + 1n : throughRevision }
}

/**
 * Returns the writes that replace the names which no link reads any more. All links up to `end` must have been rewritten.
 * A name stays if a later link may have hashed it.
 */
export function lastRenames(
  statements: Statements,
  clusterId: number,
  end: ChainEnd,
  renames: ReadonlyMap<string, string>,
): (() => void)[] {
  const labels = createLabelReader(statements)
  const named = (table: string) => ({
    keyId: int('k.id'),
    key: blob('k.key'),
    resourceId: int.orNull(`${table}.resource_id`),
    name: text(`${table}.name`),
  })
  const renamed = <Row extends { key: Buffer; resourceId: number | null; name: string }>(rows: Row[]) =>
    rows.flatMap((row) => {
      const after = renames.get(idOfName({ ...row, resource: labels.textOf(row.resourceId) }))
      return after === undefined ? [] : { ...row, after }
    })
  const former = statements
    .select({ ...named('b'), seq: int('b.seq') })
    .from(
      'key_before AS b JOIN key AS k ON k.id = b.key_id WHERE k.cluster_id = ? AND b.name IS NOT NULL AND b.seq <= ?',
    )
    .all(clusterId, end.seq + 1)
  const current = statements
    .select(named('k'))
    .from('key AS k WHERE k.cluster_id = ? AND k.name IS NOT NULL')
    .all(clusterId)

  const renameFormer = statements.run('UPDATE key_before SET name = ? WHERE key_id = ? AND seq = ? AND name = ?')
  const newerChange = statements
    .select(int('key_id'))
    .from('change WHERE key_id = ? AND (epoch_id, revision) >= (?, ?) LIMIT 1')
  const lateChange = statements.select(int('c.key_id')).from(`late_change AS l
    JOIN change AS c ON c.epoch_id = l.epoch_id AND c.revision = l.revision AND c.ordinal = l.ordinal
    WHERE l.epoch_id >= ? AND l.seq > ? AND c.key_id = ? LIMIT 1`)
  const renameCurrent = statements.run('UPDATE key SET name = ? WHERE id = ? AND name = ?')
  return [
    ...renamed(former).map((row) => () => void renameFormer.run(row.after, row.keyId, row.seq, row.name)),
    ...renamed(current).map(({ keyId, resourceId, name, after }) => () => {
      if (newerChange.get(keyId, end.epoch.id, end.openRevision) !== undefined) return
      if (lateChange.get(end.epoch.id, end.seq, keyId) !== undefined) return
      if (renameCurrent.run(after, keyId, name).changes === 1)
        dropRepeated(statements, keyId, maxSeq, after, resourceId)
    }),
  ]
}
