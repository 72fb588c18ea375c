import { CLASS_CONFIGURATION, codeOf, linkCodes, opCodes } from '../../codes'
import type { ChangeRow } from '../../store'
import { code, flag, int64, json, mapped, ofTable, optional, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { readPurgeEntry } from '../purge/purgeEntry'
import { isEditSql } from './horizons'
import { sweepState } from './sweepLease'

/** Decides what is still known about a key inside a pruned range (ADR 0005). */

export interface KeyAt {
  readonly keyId: number
  readonly key: Uint8Array
  readonly epochId: number
  readonly revision: bigint
}

export function createRoutineRanges(statements: Statements) {
  const { indexedBy, lookupJoin } = statements.dialect
  const ofRange = (alias: string) => `${alias}.key_id = r.key_id AND ${alias}.epoch_id = r.epoch_id`
  const rangeAt = statements
    .select({
      first: int64('r.first_revision'),
      next: { ...ofTable('n', { op: code(opCodes), createRevision: int64 }), isEdit: flag(isEditSql('n')) },
      editHorizon: int64(
        `coalesce((SELECT revision FROM horizon WHERE epoch_id = r.epoch_id AND class = ${CLASS_CONFIGURATION}), -1)`,
      ),
      startsWithEdit: flag(`(SELECT ${isEditSql('f')}
          AND NOT EXISTS (SELECT 1 FROM removed AS o WHERE ${ofRange('o')} AND o.before_revision = f.revision)
        FROM change AS f ${indexedBy('change_key')} WHERE ${ofRange('f')} ORDER BY f.revision LIMIT 1)`),
      /** Set if the key starts with an update that is not an edit. Retention keeps it, and the deletion after it. */
      firstVersion: optional({
        revision:
          int64(`(SELECT CASE WHEN f.op = ${codeOf(opCodes, 'update')} AND NOT ${isEditSql('f')} THEN f.revision END
          FROM change AS f ${indexedBy('change_key')} WHERE ${ofRange('f')} ORDER BY f.revision LIMIT 1)`),
        firstPruned: int64(`(SELECT min(o.first_revision) FROM removed AS o WHERE ${ofRange('o')})`),
      }),
      purges: sweepState.purges,
    })
    .from(`removed AS r ${lookupJoin('change', 'n', `${ofRange('n')} AND n.revision = r.before_revision`, 'change_key')}
      WHERE r.key_id = ? AND r.epoch_id = ? AND r.before_revision > ? ORDER BY r.before_revision LIMIT 1`)
  const gaps = statements
    .select(optional(mapped(json('key_prefixes'), (prefixes) => prefixes as string[])))
    .from('gap WHERE epoch_id = ? AND from_revision <= ? AND (from_revision > ? OR to_revision >= ?)')
  const editsWithin = statements.select(int64('c.revision')).from(`change AS c ${indexedBy('change_key')}
      WHERE c.key_id = ? AND c.epoch_id = ? AND c.revision > ? AND c.revision <= ? AND ${isEditSql('c')} LIMIT 1`)

  const lastPurges = new Map<number, { readonly purges: number; readonly atMs: number }>()

  /** The time of the cluster's last purge. Finding it scans the chain, so it is kept until the next purge. */
  function lastPurgeMs({ epochId }: KeyAt, purges: number): number {
    if (purges === 0) return Number.NEGATIVE_INFINITY
    const known = lastPurges.get(epochId)
    if (known?.purges === purges) return known.atMs
    const body = statements
      .select(unchecked('body'))
      .from(`chain_link WHERE cluster_id = (SELECT cluster_id FROM epoch WHERE id = ?)
        AND kind = ${codeOf(linkCodes, 'purge')} ORDER BY seq DESC LIMIT 1`)
      .get(epochId)
    const atMs = readPurgeEntry(body)?.atMs ?? Number.NEGATIVE_INFINITY
    lastPurges.set(epochId, { purges, atMs })
    return atMs
  }

  /** A gap that contains `after` counts only if it reaches `first`, because a resync has read that version. */
  function hasGap({ key, epochId, revision }: KeyAt, after: bigint, first: bigint): boolean {
    const text = Buffer.from(key).toString()
    return gaps.all(epochId, revision, after, first).some((some) => some?.some((one) => text.startsWith(one)) ?? true)
  }

  /** Retention removes a key's edits in order, so no edit is missing after a kept one. Late changes are the exception. */
  function isLastEdit({ epochId }: KeyAt, { revision, ordinal, significance, isNamedHeartbeat }: ChangeRow): boolean {
    const late = statements.select(int64('seq')).from('late_change WHERE epoch_id = ? AND revision = ? AND ordinal = ?')
    const isEdit = (significance === 'spec' || significance === 'metadata') && !isNamedHeartbeat
    return isEdit && late.get(epochId, revision, ordinal) === undefined
  }

  return {
    /** Whether only routine updates lie between the key's last kept change and a revision in a pruned range. */
    isApproximatedBy(at: KeyAt, kept: ChangeRow | null): boolean {
      if (kept === null || kept.op === 'delete') return false
      const range = rangeAt.get(at.keyId, at.epochId, at.revision)
      if (range === undefined || range.next.op === 'create') return false
      const { revision: first, firstPruned = 0n } = range.firstVersion ?? {}
      const wasFound =
        first !== undefined && (first < firstPruned || first === kept.revision) && kept.resource !== 'pods'
      const isCurrent = () => (wasFound && first === kept.revision) || isLastEdit(at, kept)
      if (range.first <= range.editHorizon && (at.revision < range.editHorizon || !isCurrent())) return false
      // A purge may have replaced the kept value. Sealing it has lost nothing.
      if (kept.fingerprint !== null && !kept.isSealed && kept.atMs <= lastPurgeMs(at, range.purges)) return false
      // A routine deletion and creation may have been pruned too, as for the Pods of a StatefulSet. That cannot have
      // happened to an object whose creation or deletion is an edit.
      const { op, createRevision, isEdit } = range.next
      // The key's first row may have expired. A later creation that was watched would have a known revision.
      const isStillListed = op === 'update' && kept.revision <= range.editHorizon && isLastEdit(at, kept)
      const isSameObject =
        op === 'update' && createRevision > 0n
          ? createRevision <= kept.revision
          : range.startsWithEdit || wasFound || isStillListed || (op === 'delete' && isEdit)
      return isSameObject && !hasGap(at, kept.revision, range.first)
    },
    /** Whether the key is known to have existed at a revision in a pruned range. */
    existed(at: KeyAt): boolean {
      const next = rangeAt.get(at.keyId, at.epochId, at.revision)?.next
      // The revision is 0 if the API server listed the object instead of reporting its creation.
      return next?.op === 'update' && next.createRevision <= at.revision
    },
    /** Whether the key had no edit after `from` and up to the revision. A resync stores the edits of a gap. */
    isUneditedSince({ keyId, epochId, revision }: KeyAt, from: bigint): boolean {
      const horizon = statements.select(int64('revision')).from('horizon WHERE epoch_id = ? AND class = ?')
      if (from < (horizon.get(epochId, CLASS_CONFIGURATION) ?? -1n)) return false
      return editsWithin.get(keyId, epochId, from, revision) === undefined
    },
  }
}
