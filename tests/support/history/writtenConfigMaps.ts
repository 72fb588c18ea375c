import { createDescriber } from '@/lib/applications'
import { createAttributor } from '@/lib/audit/attribution/attributor'
import { systemClock } from '@/lib/core/clock'
import { listChanges } from '@/lib/query/changes/groupedLists'
import { type AuditRequest, type ChangeInput, openAuditStore } from '@/lib/store'
import { change, testDatabase } from '../../unit/store/testDatabase'
import { configMapRequest } from './auditEvents'

/** Describes and stores writes to ConfigMaps as the collector does. A write with a `user` also gets an audit event. */
export async function writtenConfigMaps(describerOptions: object = {}) {
  const record = await testDatabase()
  const { reader, cluster, databaseUrl } = record
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32), ...describerOptions })
  const stored = new Map<string, { data: object; value: Uint8Array }>()
  const [changes, requests]: [ChangeInput[], AuditRequest[]] = [[], []]
  let [revision, atMs] = [1, 1_700_000_000_000]

  function put(path: string, value: Buffer, data = {}, isLive = true, leaseId = 0n) {
    const [key, previous] = [Buffer.from(path), stored.get(path)?.value ?? null]
    const event = { op: 'put', key, value, previous, created: previous === null, leaseId } as const
    const described = describer.describe({ ...event, previousFingerprint: null, observedMs: isLive ? atMs : null })
    stored.set(path, { data, value })
    changes.push(change({ ...described, key, atMs, leaseId, revision: BigInt(++revision) }))
    return String(revision)
  }

  /** Returns the revision. */
  function write(manager: string, name: string, set: object, options = {}): string {
    const { user, afterMs = 2_000, namespace = 'shop', annotations, isLive } = options
    atMs += afterMs
    const path = `/registry/configmaps/${namespace}/${name}`
    const data = { ...stored.get(path)?.data, ...set }
    const time = new Date(atMs).toISOString().replace(/\.\d+/, '')
    const managedFields = [{ manager, operation: 'Update', time, fieldsV1: { 'f:data': {} } }]
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace, annotations, managedFields },
      data,
    }
    const verb = stored.has(path) ? 'patch' : 'create'
    if (user)
      requests.push(
        configMapRequest({ user, verb, name, namespace, agent: manager, atMs: atMs - 5, returns: revision + 1 }),
      )
    return put(path, Buffer.from(JSON.stringify(object)), data, isLive)
  }

  async function deliverAudit() {
    const store = await openAuditStore({ databaseUrl, clock: systemClock })
    await store.append(cluster, requests.splice(0))
    await createAttributor({ reader, store, cluster, signal: new AbortController().signal }).run()
    await store.close()
  }

  /** Stores the new writes, and reads all pages. */
  async function list(filter: object = {}, caller = reader) {
    if (changes.length > 0) await record.append(changes.splice(0))
    const items = []
    let cursor: string | undefined
    do {
      const input = { cluster: 'prod', order: 'desc', limit: 100, grouping: 'true', cursor, ...filter }
      const page = await listChanges({ reader: caller, nowMs: atMs, version: '' }, input)
      items.push(...page.items)
      cursor = page.nextCursor ?? undefined
    } while (cursor !== undefined)
    return items
  }
  return { ...record, put, write, deliverAudit, list }
}
