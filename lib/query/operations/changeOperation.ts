import type { AnswerOf, ChangeOperation, InputOf } from '../../contract'
import { keyParams } from '../../contract/plain'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { helmReleaseOf } from '../../format/helmRelease'
import { mostImportantFirst } from '../../format/operationOrder'
import { isUndoable } from '../../format/undoable'
import { changeWithId } from '../../history/changes/changeWithId'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import { operationAround } from '../../history/changes/operationAround'
import { addCaveat } from '../../history/common/caveats'
import { clusterOf, type Scope } from '../../history/common/scope'
import { outlineOf } from '../../history/problems/read/problemOutline'
import { problemsWithin } from '../../history/problems/read/problemsWithin'
import type { StoredStep } from '../../store/interfaces/problems'
import type { ClusterRow } from '../../store/store'
import { readsRange } from '../caveats/reads'
import { diffOfChange } from '../values/diff'
import { operationHeading } from './operationHeading'
import { outcomeOf } from './outcomeOf'
import { leadFirst, rolloutsOf, workloadOf } from './rolloutsOf'

/** Tells what one release, sync, command or transaction changed, and what came of it (ADR 0260). */

const maxProblems = 2_000
/** A page ends early after this much text, because one CustomResourceDefinition can have a megabyte. */
const maxPageChars = 2_000_000

export async function changeOperation(
  scope: Scope,
  input: InputOf<'changeOperation'>,
): Promise<AnswerOf<'changeOperation'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const id = input.id.startsWith('e') ? input.id : `e${cluster.epochs.at(-1)?.epoch ?? 1}-${input.id}`
  const row = await changeWithId(scope.reader, cluster, id.replace(/(?<=^e|-)0+(?=\d)|\.0+$/g, ''))
  if (row === null)
    throw new AppError('NOT_FOUND', `The history has no change ${input.id}. Retention may have removed it.`, {
      subject: 'id',
    })
  const { writes, isTruncated } = await operationAround(scope, cluster, row)
  const [first, last] = [writes.at(-1)?.row ?? row, writes[0]?.row ?? row]
  const operation = writes[0]?.grouping?.operation
  const span = { fromMs: first.atMs, toMs: last.atMs }
  // The rest of an operation that is still going on can be among the changes that are not recorded yet.
  await readsRange(scope, cluster, { significances: ['spec', 'metadata'], ...span })
  if (isTruncated) addCaveat(scope, 'limit', 'This operation is so large that some of its changes may be missing.')

  const revisions = new Set(writes.map(({ revision }) => revision))
  const range = { epoch: row.epoch, from: first.revision, to: last.revision }
  const changes = mostImportantFirst(
    writes.filter((one) => writes.length === 1 || helmReleaseOf(one) === null).reverse(),
    ({ grouping }) => grouping?.operation,
  )
  const offset = Number(input.cursor ?? 0)
  const isObject = isKubernetesObject(row)
  const [heading, rollouts, incidents, items] = await Promise.all([
    operationHeading(scope, cluster, writes, isTruncated),
    isObject ? rolloutsOf(scope, cluster, range, ({ fromRevision }) => revisions.has(String(fromRevision))) : [],
    isObject ? incidentsOf(scope, cluster, first, revisions) : [],
    itemsOf(scope, cluster, changes.slice(offset, offset + input.limit)),
  ])
  const undone =
    operation?.requestedBy ??
    [...changes, ...writes].find(
      (one) => isUndoable(one) && !one.grouping?.operation?.isHook && one.grouping?.operation?.tool !== 'drain',
    )
  return {
    ...heading,
    tool: operation?.tool === 'transaction' && writes.length === 1 ? null : (operation?.tool ?? null),
    to: timeOf(last.atMs),
    changes: changes.length,
    truncated: isTruncated,
    outcome: await outcomeOf(scope, cluster, writes, rollouts),
    rollouts: leadFirst(rollouts).map((one) => ({
      ...workloadOf(one),
      outcome: one.outcome,
      convergedMs: one.convergedMs,
    })),
    incidents,
    undo: undone ? { ...keyParams(undone), undo: undone.revision, epoch: row.epoch, related: 'true' } : null,
    items,
    nextCursor: offset + items.length < changes.length ? String(offset + items.length) : null,
  }
}

async function itemsOf(scope: Scope, cluster: ClusterRow, changes: readonly GroupedChange[]) {
  const items: ChangeOperation['items'] = []
  let chars = 0
  for (const { row, ...change } of changes) {
    scope.signal?.throwIfAborted()
    const diff = change.grouping?.operation?.tool === 'drain' ? null : await diffOfChange(scope, cluster, row)
    items.push({ change, diff })
    chars += diff === null ? 0 : diff.before.length + diff.after.length + diff.unified.length
    if (chars > maxPageChars) break
  }
  return items
}

/** Only the incidents whose record names one of the changes. An edit can cause one long afterwards, at the next restart. */
async function incidentsOf(
  scope: Scope,
  cluster: ClusterRow,
  { epoch, atMs }: { readonly epoch: number; readonly atMs: number },
  revisions: ReadonlySet<string>,
): Promise<ChangeOperation['incidents']> {
  const { records } = await problemsWithin(scope, cluster, { fromMs: atMs, toMs: scope.nowMs }, maxProblems)
  if (records.length === maxProblems)
    addCaveat(scope, 'limit', 'So many incidents followed that the earliest of them were not examined.')
  const isOwn = (step: StoredStep | undefined) => step && step.state === undefined && revisions.has(step.revision)
  return records.toReversed().flatMap((record) => {
    const { id, title, severity, fromMs, toMs, lead, cause, isProven, fix } = outlineOf(record)
    const role = isOwn(cause) ? (isProven ? 'cause' : 'suspect') : fix?.isProven && isOwn(fix) ? 'fix' : null
    if (role === null || lead.epoch !== epoch) return []
    return { id, title, severity, from: timeOf(fromMs), to: timeOrNull(toMs), role }
  })
}
