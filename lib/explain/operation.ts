import type { Change } from '../contract'
import { type OperationTool, operationPauseMs, splitIntoOperations } from '../core/cluster/operations'
import { controllerOf, labelsIn, metadataOf } from '../kubernetes/decode/identity'
import { isGone } from '../kubernetes/dependencies/paths'
import { isSyncManager, syncSourceOf, toolManagers } from '../kubernetes/dependencies/syncs'
import type { CausalStep } from './chain'
import { isByPerson } from './follow'
import { annotatedRelease, type HelmRun, helmRunOf, namesRelease } from './helmRun'
import { readObjectChange } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import { lastDeployed, releaseIn } from './rules/release'
import { runningSync } from './runningSync'
import type { ObjectChange } from './version'

/** Groups writes into operations: a Helm revision with its retries, a GitOps sync, or one command. */

/** Controllers write these as a result of other changes. */
export const derivedResources = [
  'pods',
  'replicasets',
  'controllerrevisions',
  'events',
  'leases',
  'endpoints',
  'endpointslices',
]
/** The limits on each side of a change. More are scanned than read, because other writers can be in between. */
const maxWrites = 100
const maxScanned = 500

export async function changeAt(
  history: ObjectHistory,
  { key, revision, state }: CausalStep,
): Promise<ObjectChange | null> {
  const row = state === undefined ? await history.rowAt(key, revision) : null
  return row && readObjectChange(history, row)
}

/** Rules out the writes of controllers without further reads. {@link writerOf} decides about the others. */
export function mayJoinOperation({ manager, by }: Pick<Change, 'manager' | 'by'>, change: ObjectChange): boolean {
  if (namesRelease(change)) return true
  if (manager === null || (by !== undefined && !by.user.startsWith('system:'))) return true
  return /kubectl|helm/i.test(`${manager} ${by?.tool}`) || isSyncManager(manager)
}

interface Writer {
  readonly tool: OperationTool
  readonly title: string
  readonly author: readonly unknown[]
  readonly run: HelmRun | null
  readonly sync?: { readonly key: string; readonly id: string }
  /** Only that of a command has the author, because the others are known by their release or Application. */
  readonly id: string
  readonly atMs: number
}

/** Identifies who made a write, and with what. Null if nothing ties the write to others. */
export async function writerOf(history: ObjectHistory, change: ObjectChange): Promise<Writer | null> {
  const { row, revision, before, after } = change
  const object = (after ?? before)?.object ?? {}
  if (history.isRelisted(row) || controllerOf(object) !== null) return null
  const request = await history.authorOf(revision)
  const manager = row.manager ?? request?.agent.split('/')[0] ?? ''
  const run = await helmRunOf(history, change, manager)
  const author = [request?.user, request?.actingAs]
  const writer = (tool: OperationTool, title: string, ...parts: unknown[]) => ({
    tool,
    title,
    author,
    run,
    id: JSON.stringify([tool, tool === 'command' && author, parts]),
    atMs: request?.atMs ?? row.atMs,
  })
  if (run !== null) return writer('helm', `Helm ${run.action} of ${run.name}, revision ${run.version}`, run)
  if (releaseIn(row) !== null) return null
  const metadata = metadataOf(object)
  const source = syncSourceOf(row.name, labelsIn(metadata, 'labels'), labelsIn(metadata, 'annotations'))
  const isByTool = source !== null && toolManagers[source.tool].test(manager)
  // Without an audit log, a deletion has no client. During a sync, it is most likely the pruning of that sync.
  const mayBePruned = manager === '' && after === null && source?.isGuessed !== true
  const sync = source && (isByTool || mayBePruned) ? await runningSync(history, source, revision) : null
  const syncTitle = `${source?.tool} sync of ${source?.name}`
  if (sync !== null) return { ...writer('sync', syncTitle, sync), sync }
  // The estimated times of backfilled changes cannot show that two writes were close together.
  if (request?.atMs === undefined && row.atSource !== 'observed') return null
  if (isByTool) return writer('sync', syncTitle, source)
  // Where Secrets are not recorded, only the annotations and the time tie the writes of Helm together.
  const release = /helm/i.test(manager) ? annotatedRelease(change) : null
  if (release !== null) return writer('sync', `Helm release ${release.name}`, release)
  if (!(await isByPerson(history, change))) return null
  const isDeletion = isGone(after?.object ?? null)
  const command = manager.replace(/^kubectl-(client-side-)?/, 'kubectl ') || 'Command'
  return writer(
    'command',
    isDeletion ? `${command} delete` : command,
    request?.agent,
    request?.from,
    isDeletion || manager,
  )
}

/** Describes a write for a rollback, which leaves out Helm's own Secrets and undoes a run together with its retries. */
async function undoneWrite(history: ObjectHistory, change: ObjectChange) {
  const found = releaseIn(change.row) === null ? await writerOf(history, change) : null
  // Helm does not roll back hooks, CRDs or the namespace.
  if (found === null || (found.run !== null && annotatedRelease(change) === null)) return null
  const { tool, atMs, run, sync, author, id } = found
  // A retry starts from the same deployed revision as the attempt that failed.
  const writer =
    run === null
      ? JSON.stringify([author, id])
      : JSON.stringify([author, run.name, await lastDeployed(history, run, change.revision)])
  return { change, writer, tool, sync, atMs, key: change.key, isCreation: false }
}

/** Returns the writes of a change's operation in its namespace, oldest first. They include the change. */
export function operationOf(history: ObjectHistory, change: ObjectChange): Promise<ObjectChange[]> {
  return history.cached(`operation ${change.revision}`, async () => {
    const { revision, atMs, row } = change
    const own = await undoneWrite(history, change)
    if (own === null) return [change]
    const spanMs = Math.min(operationPauseMs.helm, 20 * operationPauseMs[own.tool])
    const filter = {
      notResources: derivedResources,
      significances: ['spec', 'metadata'] as const,
      fromMs: atMs - spanMs,
      toMs: atMs + spanMs,
      ...(row.namespace !== null && { namespaces: [row.namespace] }),
    }
    const writesOn = async (order: 'asc' | 'desc') => {
      const side = order === 'asc' ? { fromRevision: revision + 1n } : { toRevision: revision - 1n }
      const similar = (await history.changes({ ...filter, ...side }, maxScanned, order))
        .filter((one) => one.namespace === row.namespace)
        .filter((one) => (one.manager ?? row.manager) === (row.manager ?? one.manager))
        .slice(0, maxWrites)
      return Promise.all(similar.map(async (one) => undoneWrite(history, await readObjectChange(history, one))))
    }
    const writes = [...(await writesOn('desc')).reverse(), own, ...(await writesOn('asc'))]
    const operation = splitIntoOperations(writes, (write) => write).find((one) => one.includes(own)) ?? [own]
    return operation.flatMap((write) => write?.change ?? [])
  })
}
