import { hash } from 'node:crypto'
import type { Change } from '../../contract'
import { candidatesOf, isInFirstRead, kubernetesClients, type PeopleSettings } from '../../contract/history/authors'
import type { ChangeGrouping } from '../../contract/history/grouping'
import { isByPerson } from '../../contract/history/heartbeats'
import { isGuarded } from '../../contract/history/presets'
import { isEditOrRoutine } from '../../contract/history/routine'
import { createBoundedCache } from '../../core/boundedCache'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { readObjectChange } from '../../explain/lastBreak'
import type { ObjectHistory } from '../../explain/objectHistory'
import { mayJoinOperation, writerOf } from '../../explain/operation'
import { minRewrites } from '../../format/changeEntries'
import { isGone, labelsOf } from '../../kubernetes/dependencies/paths'
import { changedPaths, maxChangedPaths } from '../../kubernetes/describe/changedPaths'
import type { Difference } from '../../kubernetes/describe/differences'
import { changeOfObject } from '../../kubernetes/describe/objectChange'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { firstReadsOf } from '../common/firstReads'
import { historyFor } from '../common/historyFor'
import { mapInBatches } from '../common/mapInBatches'
import { perReader } from '../common/readerCache'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { changedFields } from '../values/changedFields'
import { cordonBeforeEviction, isCordon } from './drains'
import { importanceOf } from './importance'

/** Open lists ask again after every commit, and decoding two versions of each change is the main cost. */
const cache = perReader(() => createBoundedCache<string, ChangeGrouping>(16 * 1024 * 1024))
/** Helm's Secret can be stored after the objects of its run, so a recent write by Helm is examined again. */
const [settleMs, recheckMs] = [120_000, 2_000]
/** A history keeps every version that it has read, so each serves only this many changes. */
const changesPerHistory = 64
/** A plain key's values are compared only if the list has this many of its changes, or if it has enough versions to be folded. */
const minPlainWrites = 3

const digestOf = (...parts: unknown[]) => hash('sha256', JSON.stringify(parts), 'base64url').slice(0, 16)

/** Adds `grouping` to the configuration changes among `items`, which belong to one cluster. */
export async function withGrouping<T extends Change>(scope: Scope, cluster: ClusterRow, items: readonly T[]) {
  const known = cache(scope.reader)
  const { automation, peopleClients } = snapshotOf(cluster, scope.nowMs)?.document ?? {}
  const people = { automation, peopleClients }
  const settings = digestOf(cluster.id, people)
  const firstReads = firstReadsOf(cluster)
  const writes = new Map<Change['key'], number>()
  for (const { key } of items) writes.set(key, (writes.get(key) ?? 0) + 1)
  const histories = new Map<string, ObjectHistory>()
  let examined = 0
  function historyOf(epoch: number, key: string) {
    if (examined++ % changesPerHistory === 0) histories.clear()
    const revision = cluster.epochs.find((one) => one.epoch === epoch)?.storedRevision ?? 0n
    const fresh = historyFor(scope, cluster, { epoch, revision, atMs: scope.nowMs }, key)
    const id = `${epoch} ${fresh.root}`
    if (!histories.has(id)) histories.set(id, fresh)
    return histories.get(id) ?? fresh
  }

  return mapInBatches(items, async (item): Promise<T> => {
    const { epoch, revision, ordinal, significance, manager } = item
    if (item.origin === 'resync' && isInFirstRead(firstReads, { epoch, revision: BigInt(revision) }))
      return { ...item, grouping: { firstRead: digestOf(cluster.id, epoch) } }
    // A list that has routine work shows it on request, so only a person's share of it is grouped.
    const mayBeGrouped = isEditOrRoutine(item) || (item.resource === 'pods' && significance === 'status')
    if (significance !== 'spec' && significance !== 'metadata' && !(mayBeGrouped && isByPerson(item, people)))
      return item
    const transaction = transactionOf(cluster, item)
    const isRepeated = (writes.get(item.key) ?? 0) >= minPlainWrites || Number(item.version) >= minRewrites.other
    if (!isKubernetesObject(item) && (item.op !== 'update' || !isRepeated))
      return transaction ? { ...item, grouping: transaction } : item
    const isSettled = scope.nowMs - Date.parse(item.at) > settleMs || !/helm/i.test(manager ?? 'helm')
    const age = isSettled || !isKubernetesObject(item) ? null : Math.floor(scope.nowMs / recheckMs)
    // A new redaction rule changes `redacted` or the summary, so the names of hidden fields are not served again.
    const id = JSON.stringify([settings, epoch, revision, ordinal, item.at, item.by, item.redacted, item.summary, age])
    let grouping = known.get(id)
    if (grouping === undefined) {
      scope.signal?.throwIfAborted()
      grouping =
        typeof item.key === 'string' ? await groupingOf(historyOf(epoch, item.key), item, item.key, people) : {}
      known.set(id, grouping, id.length + JSON.stringify(grouping).length)
    }
    if (transaction) return { ...item, grouping: { ...grouping, ...transaction } }
    return grouping.operation || grouping.rewrite || grouping.drain ? { ...item, grouping } : item
  })
}

/** etcd gives the writes of a transaction one revision. So does a read of all keys, to the deletions that it finds. */
function transactionOf({ id }: ClusterRow, item: Change): ChangeGrouping | null {
  if (isKubernetesObject(item) || item.origin !== 'watch') return null
  const writer = `${id}-${item.epoch}-${item.revision}`
  return { operation: { writer, tool: 'transaction', title: 'Transaction', atMs: Date.parse(item.at) } }
}

async function groupingOf(
  history: ObjectHistory,
  item: Change,
  key: string,
  people: PeopleSettings,
): Promise<ChangeGrouping> {
  const authors = item.by && candidatesOf(item.by).map(({ user, actingAs }) => [user, actingAs])
  const idOf = (...parts: unknown[]) => digestOf(history.cluster.id, item.epoch, history.root, parts)
  if (await isTemporaryKey(history, item, key, people)) {
    const title = 'Temporary keys of cert-manager'
    return { operation: { writer: idOf(title), tool: 'renewal', title, atMs: Date.parse(item.at) } }
  }
  const grouping: ChangeGrouping = {}
  const isObject = isKubernetesObject(item)
  const row = isObject || item.op === 'update' ? await history.rowAt(key, BigInt(item.revision)) : null
  if (row === null || String(row.revision) !== item.revision || history.isRelisted(row)) return grouping
  const drainOf = (cordon: ChangeRow) => idOf(authors, 'drain', String(cordon.revision))
  if (isCordon(row)) grouping.drain = drainOf(row)
  const cordon = await cordonBeforeEviction(history, row, item.by)
  if (cordon !== null) {
    const title = `Drain of Node ${cordon.name}`
    grouping.operation = { writer: drainOf(cordon), tool: 'drain', title, atMs: row.atMs }
  }
  if (cordon !== null || !isEditOrRoutine(item)) return grouping
  const change = isObject ? await readObjectChange(history, row) : null
  const writer = change && mayJoinOperation(item, change) ? await writerOf(history, change) : null
  if (change !== null && writer !== null) {
    const { tool, title, atMs, run, sync } = writer
    grouping.operation = {
      writer: idOf(tool === 'command' && authors, writer.id),
      tool,
      title,
      ...(run !== null && { release: run }),
      ...(sync && { sync }),
      atMs,
      ...importanceOf(change, tool !== 'command'),
    }
  }
  const requestedBy = writer === null ? await deletedNamespaceOf(history, item) : null
  if (requestedBy !== null) {
    const title = `Cleanup of the deleted Namespace ${item.namespace}`
    grouping.operation = { writer: idOf(authors, title), tool: 'sync', title, requestedBy, atMs: row.atMs }
  }
  if (item.op !== 'update' || writer?.tool === 'helm' || isNeverNoise(item)) return grouping
  const fields = await (isObject ? fieldsOfObject : fieldsOfPlainKey)(history, row)
  if (fields === null) return grouping
  if (!isObject) {
    // A plain key has no writer. Its neighbours with the same fields most likely belong to one program.
    const id = idOf([key.slice(0, key.lastIndexOf('/') + 1)], fields)
    const mayBeNamed = !item.redacted || item.sealed
    return { ...grouping, rewrite: { id, fields, ...(mayBeNamed && { heartbeat: 'possible' }) } }
  }
  // Without a field manager, nothing says that two objects have the same writer.
  const id = idOf(item.manager ?? [key], item.resource, fields)
  grouping.rewrite = { id, fields }
  if (isByPerson(item, people)) grouping.rewrite.isByPerson = true
  else if ((!item.redacted || item.sealed) && item.manager !== null && !kubernetesClients.test(item.manager))
    grouping.rewrite.heartbeat = row.isNamedHeartbeat ? 'named' : 'possible'
  return grouping
}

/** Each issuance creates and deletes one such Secret. Anyone can set its label, so it is only folded. */
async function isTemporaryKey(history: ObjectHistory, item: Change, key: string, people: PeopleSettings) {
  if (item.resource !== 'secrets' || item.op === 'update' || !/-[a-z\d]{5}$/.test(key)) return false
  if ((item.by !== undefined || item.manager !== null) && isByPerson(item, people)) return false
  const secret = await history.lastAt(key, BigInt(item.revision))
  return secret !== null && labelsOf(secret.object)['cert-manager.io/next-private-key'] === 'true'
}

/** These deletions would otherwise bury the request that caused them, which has the author. */
async function deletedNamespaceOf(history: ObjectHistory, { op, namespace, revision }: Change) {
  if (op !== 'delete' || namespace === null) return null
  const found = await history.get('namespaces', null, namespace, BigInt(revision))
  return found !== null && isGone(found.object) ? { key: found.key, revision: String(found.revision) } : null
}

async function fieldsOfObject(history: ObjectHistory, row: ChangeRow): Promise<string[] | null> {
  const { before, after } = await readObjectChange(history, row)
  const change = before && after && changeOfObject(before.object, after.object)
  return change && (change.desired.some(isInPodTemplate) ? null : changedPaths(change))
}

/** Operators keep timestamps in Secrets too, so those can be folded. */
const isNeverNoise = (item: Change) =>
  isKubernetesObject(item) && isGuarded(item.resource ?? '') && !/secrets/.test(item.resource ?? '')

/** Custom resources have their own places for templates, containers and images. */
const isInPodTemplate = ({ path }: Difference) =>
  path[0] === 'spec' &&
  path.some((name) => /template(Spec)?$|containers$|^image(s|Name|Tag)?$|^(tag|version|targetRevision)$/i.test(name))

/** The list is empty for a value without fields, of which only the rate says that a program writes it. */
async function fieldsOfPlainKey({ scope, cluster }: ObjectHistory, row: ChangeRow): Promise<string[] | null> {
  const { fields, lease } = await changedFields(scope.reader, cluster, row)
  if (lease !== undefined) return null
  if (fields.some(({ path }) => path === '' || path === 'base64')) return []
  return fields.length === 0 || fields.length > maxChangedPaths ? null : fields.map(({ path }) => path).sort()
}
