import { controllerOf, labelsIn, metadataOf } from '../kubernetes/decode/identity'
import { isGone } from '../kubernetes/dependencies/paths'
import { syncSourceOf, toolManagers } from '../kubernetes/dependencies/syncs'
import type { CausalStep } from './chain'
import { isByPerson } from './follow'
import { readObjectChange } from './lastBreak'
import type { ObjectHistory } from './objectHistory'
import { lastDeployed, releaseIn, releaseOf } from './rules/release'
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
/** The longest pause between two writes of one operation. */
const pauseMs = { helm: 3_600_000, sync: 30_000, command: 1_000 }
const maxWrites = 100

export async function changeAt(
  history: ObjectHistory,
  { key, revision, state }: CausalStep,
): Promise<ObjectChange | null> {
  const row = state === undefined ? await history.rowAt(key, revision) : null
  return row && readObjectChange(history, row)
}

/** Identifies who made a write, and with what. Null if nothing ties the write to others. */
async function writerOf(history: ObjectHistory, change: ObjectChange) {
  const { row, revision, before, after } = change
  const object = (after ?? before)?.object ?? {}
  if (history.isRelisted(row) || releaseIn(row) !== null || controllerOf(object) !== null) return null
  const request = await history.requestOf(revision)
  const writer = (tool: keyof typeof pauseMs, ...parts: unknown[]) => ({
    tool,
    id: JSON.stringify([tool, request?.user, request?.actingAs, parts]),
    atMs: request?.atMs ?? row.atMs,
  })
  const release = await releaseOf(history, change)
  // A retry starts from the same deployed revision as the attempt that failed.
  if (release !== null) return writer('helm', release.name, await lastDeployed(history, release, revision))
  // The estimated times of backfilled changes cannot show that two writes were close together.
  if (request === null && row.atSource !== 'observed') return null
  const metadata = metadataOf(object)
  const source = syncSourceOf(row.name, labelsIn(metadata, 'labels'), labelsIn(metadata, 'annotations'))
  const manager = row.manager ?? request?.agent.split('/')[0] ?? ''
  if (source !== null && toolManagers[source.tool].test(manager)) return writer('sync', source)
  if (!(await isByPerson(history, change))) return null
  return writer('command', request?.agent, request?.from, isGone(after?.object ?? null) || manager)
}

/** Returns the writes in a change's namespace that belong to its operation, oldest first. They include the change. */
export function operationOf(history: ObjectHistory, change: ObjectChange): Promise<ObjectChange[]> {
  return history.cached(`operation ${change.revision}`, async () => {
    const { revision, atMs, row } = change
    const own = await writerOf(history, change)
    const writes = [change]
    if (own === null) return writes
    const spanMs = Math.min(pauseMs.helm, 20 * pauseMs[own.tool])
    const filter = {
      notResources: derivedResources,
      significances: ['spec', 'metadata'] as const,
      fromMs: atMs - spanMs,
      toMs: atMs + spanMs,
      ...(row.namespace !== null && { namespaces: [row.namespace] }),
    }
    for (const order of ['desc', 'asc'] as const) {
      const side = order === 'asc' ? { fromRevision: revision + 1n } : { toRevision: revision - 1n }
      const rows = await history.changes({ ...filter, ...side }, maxWrites, order)
      const similar = rows.filter(
        (one) => one.namespace === row.namespace && (one.manager ?? row.manager) === (row.manager ?? one.manager),
      )
      const others = await Promise.all(similar.map((one) => readObjectChange(history, one)))
      const writers = await Promise.all(others.map((one) => writerOf(history, one)))
      let lastMs = own.atMs
      for (const [index, other] of others.entries()) {
        const writer = writers[index]
        if (writer?.id !== own.id) continue
        // A command or a sync writes each object once, so a second write belongs to another one.
        const isRepeated = own.tool !== 'helm' && writes.some(({ key }) => key === other.key)
        if (isRepeated || Math.abs(writer.atMs - lastMs) > pauseMs[own.tool]) break
        writes.push(other)
        lastMs = writer.atMs
      }
    }
    return writes.sort((a, b) => Number(a.revision - b.revision))
  })
}
