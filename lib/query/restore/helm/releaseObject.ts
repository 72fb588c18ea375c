import type { AuthorFilter } from '../../../contract'
import { bytesOfText } from '../../../core/text/keyBytes'
import type { ObjectHistory } from '../../../explain/objectHistory'
import type { Release } from '../../../explain/rules/release'
import { keptValueAt } from '../../../history/common/keptValue'
import type { Scope } from '../../../history/common/scope'
import type { JsonObject } from '../../../kubernetes/decode/decodeObject'
import { labelsIn, metadataOf } from '../../../kubernetes/decode/identity'
import { isTerminating } from '../../../kubernetes/dependencies/paths'
import { managersOf } from '../../../kubernetes/describe/managedFields'
import { isHelmManager } from '../../../kubernetes/restore/helm/fieldTree'
import type { ObjectWrite } from '../../../kubernetes/restore/helm/predictRollback'
import type { ChangeRow } from '../../../store/store'
import { isOfRelease } from './releaseKeys'
import { isDuring, type Run } from './releaseRuns'

/** Reads one object of a release: its edits, its present version, and how two runs of Helm left it. */

const maxWrites = 100

export interface ReleaseContext {
  readonly scope: Scope
  /** It is at the present. */
  readonly history: ObjectHistory
  readonly release: Release
  readonly runs: readonly Run[]
  readonly target: Run
  readonly newest: Run
  readonly routine: AuthorFilter | undefined
}

export interface RecordedWrite extends ObjectWrite {
  readonly row: ChangeRow
}

export interface AfterRun {
  readonly object: JsonObject | null
  readonly atRevision: bigint
  /** Whether the run's manifest has the object. */
  readonly membership: 'yes' | 'no' | 'maybe' | 'pruned'
  readonly isWritten: boolean
}

export interface ReleaseObject {
  readonly row: ChangeRow
  readonly live: JsonObject | null
  /** Oldest first. */
  readonly writes: readonly RecordedWrite[]
  readonly target: AfterRun
  readonly newest: AfterRun
}

export const isKeptByPolicy = (object: JsonObject): boolean =>
  labelsIn(metadataOf(object), 'annotations')['helm.sh/resource-policy'] === 'keep'

export async function releaseObject(context: ReleaseContext, key: string): Promise<ReleaseObject | null> {
  const { history, routine } = context
  const row = await history.rowAt(key, history.now.revision)
  if (row === null) return null
  const rows = await history.changes({ key: row.key, significances: ['spec', 'metadata'], routine }, maxWrites)
  const writes = await Promise.all(
    rows.toReversed().map(async (one) => ({
      row: one,
      revision: one.revision,
      by: writerOf(context, one),
      before: await objectAt(context, key, one.revision - 1n),
      after: await objectAt(context, key, one.revision),
    })),
  )
  return {
    row,
    writes,
    live: await objectAt(context, key, history.now.revision),
    target: await afterRun(context, key, writes, context.target),
    newest: await afterRun(context, key, writes, context.newest),
  }
}

/** A Secret is a stand-in with fingerprints, which lacks its namespace. */
async function objectAt({ scope, history }: ReleaseContext, key: string, revision: bigint): Promise<JsonObject | null> {
  const version = await history.at(key, revision)
  if (version === null) return null
  const { object, resource, namespace } = version
  if (resource !== 'secrets') return scope.hideOpened?.object(object) ?? object
  return { apiVersion: 'v1', kind: 'Secret', ...object, metadata: { ...metadataOf(object), namespace } }
}

/** A write that only removes something names no field manager, so its time decides. */
function writerOf({ history, runs }: ReleaseContext, row: ChangeRow): ObjectWrite['by'] {
  if (history.isRelisted(row)) return 'unknown'
  const run = runs.find((one) => one.isObserved && isDuring(one, row.revision))
  const manager = row.op === 'delete' ? null : row.manager
  if (manager === null ? run === undefined : !isHelmManager(manager)) return 'other'
  return run?.hasFailed ? 'failed' : 'helm'
}

async function afterRun(
  context: ReleaseContext,
  key: string,
  writes: readonly RecordedWrite[],
  run: Run,
): Promise<AfterRun> {
  const { scope, history, release } = context
  // Others can edit the object while Helm waits for its Pods.
  const during = writes.filter(({ revision }) => isDuring(run, revision))
  const lastOwn = during.findLastIndex(({ by }) => by !== 'other')
  const nextEdit = during[lastOwn + 1]
  const atRevision = nextEdit === undefined ? run.toRevision : nextEdit.revision - 1n
  const object = await objectAt(context, key, atRevision)
  const found = { object, atRevision, isWritten: during.some(({ by }) => by === 'helm' || by === 'failed') }
  const kept = await keptValueAt(scope.reader, history.cluster, history.now.epoch, bytesOfText(key), atRevision)
  if (kept === undefined) return { ...found, membership: 'pruned' }
  if (object === null || isTerminating(object)) return { ...found, membership: 'no' }
  if (object.kind === undefined) return { ...found, membership: 'maybe' }
  if (!isOfRelease(object, release)) return { ...found, membership: 'no' }
  const earlier = writes.filter(({ revision }) => revision <= atRevision)
  return {
    ...found,
    membership: found.isWritten || (!run.hasFailed && isStillRendered(object, earlier)) ? 'yes' : 'maybe',
  }
}

/** Helm leaves an object behind if its policy says so, or if a failed run created it. A copy has the annotations too. */
function isStillRendered(object: JsonObject, writes: readonly RecordedWrite[]): boolean {
  const sinceCompleted = writes.slice(writes.findLastIndex(({ by }) => by === 'helm') + 1)
  const isLeftOver = sinceCompleted.some(({ by, before }) => by === 'failed' && before === null)
  const isHelms =
    object.kind === 'Secret' ||
    managersOf(object).some(({ manager }) => isHelmManager(manager)) ||
    writes.some(({ by }) => by === 'helm')
  return isHelms && !isLeftOver && !isKeptByPolicy(object)
}
