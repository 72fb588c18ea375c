import { derivedResources } from '../../contract/plain'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { authorOf } from '../../format/author'
import { entriesOf } from '../../format/changeEntries'
import { formatUtc } from '../../format/units'
import { authorsOf } from '../../history/audit/auditItem'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges } from '../../history/changes/findChanges'
import { withGrouping } from '../../history/changes/grouping'
import { addCaveat } from '../../history/common/caveats'
import { changeItem } from '../../history/common/changeItem'
import type { ChangeRow } from '../../store/store'
import type { Source } from './happening'

export interface Edit {
  readonly row: ChangeRow
  /** The user, if the audit log has one. */
  readonly user: string | null
  readonly fromMs: number
  readonly toMs: number
}

const maxEdits = 300
/** Each further read leaves out the keys that have filled the one before. */
const maxReads = 4

/** Returns the newest changes by people, and apart from them the last write of each plain key that a program keeps rewriting. */
export async function readEdits(source: Source): Promise<{ edits: Edit[]; rewritten: ChangeRow[] }> {
  const { scope, cluster, span } = source
  const filter = await changeFilter(scope, cluster, {
    people: 'true',
    significance: ['spec', 'metadata'],
    resource: derivedResources.map((resource) => `-${resource}`),
    from: new Date(span.fromMs).toISOString(),
    to: span.toMs >= scope.nowMs ? 'now' : new Date(span.toMs).toISOString(),
  })
  const rewritten = new Map<string, ChangeRow>()
  const kept: ChangeRow[] = []
  let after: ChangeRow | null = null
  for (let reads = 1; ; reads++) {
    const notUpdatesOf = [...rewritten.values()].map(({ key }) => key)
    const { rows } = await findChanges(
      scope,
      cluster,
      { ...filter, notUpdatesOf },
      { order: 'desc', limit: maxEdits, after },
    )
    const folded = await rewritesIn(source, rows)
    for (const row of folded) rewritten.getOrInsert(Buffer.from(row.key).toString('latin1'), row)
    // A time before the range is an estimate, which the caveats cover.
    kept.push(
      ...rows.filter(
        (row) => !folded.has(row) && row.atMs >= span.fromMs && !isOfSession(row) && !isFromBefore(cluster, row),
      ),
    )
    after = rows[maxEdits - 1] ?? null
    if (after === null) break
    const readsOn = folded.size > 0 && reads < maxReads
    const what = readsOn ? 'Edits of the keys that are rewritten again and again' : 'Changes by people'
    if (!readsOn || reads === 1)
      addCaveat(scope, 'limit', `${what} are not listed before ${formatUtc(after.atMs)}.`, null, after.atMs)
    if (!readsOn) break
  }
  const byOf = await authorsOf(scope, cluster, kept)
  const edits = kept.map((row) => {
    const by = byOf(row)
    return { row, user: by === undefined ? null : authorOf(by), fromMs: row.atMs, toMs: row.atMs }
  })
  return { edits, rewritten: [...rewritten.values()] }
}

/** The first read finds the last version of each key, which shows neither who changed it nor how. */
const isFromBefore = ({ gaps }: Source['cluster'], { origin, epoch, revision }: ChangeRow) =>
  origin === 'resync' && gaps.some((gap) => gap.epoch === epoch && gap.beforeMs === null && revision <= gap.toRevision)

/** A key with a lease is a session or a lock. Only the write that gave a permanent key its lease is configuration. */
const isOfSession = ({ name, leaseId, significance }: ChangeRow) =>
  name === null && leaseId !== 0n && significance !== 'spec'

/** The updates of plain keys that History folds. An edit of another field, or at another time, is not among them. */
async function rewritesIn({ scope, cluster }: Source, rows: readonly ChangeRow[]): Promise<Set<ChangeRow>> {
  const updates = rows.filter(({ op, ...row }) => op === 'update' && !isKubernetesObject(row))
  const items = await withGrouping(
    scope,
    cluster,
    updates.map((row) => changeItem(row)),
  )
  const folded = new Set(entriesOf(items).flatMap(({ kind, changes }) => (kind === 'rewrites' ? changes : [])))
  return new Set(updates.filter((_, at) => items[at] !== undefined && folded.has(items[at])))
}
