import { decodeStored } from '@/lib/kubernetes/decode/decodedObjectCache'
import type { ReplayedWrite } from './replayedCluster'

export interface Writer {
  /** Null for a write that the API server records no manager for. */
  readonly manager: string | null
  readonly subresource?: string
  /** With a user, the write gets an audit event. */
  readonly user?: string
}

const treeOf = (value) =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? {}
    : Object.fromEntries(Object.entries(value).map(([name, inner]) => [`f:${name}`, treeOf(inner)]))

/** Applies a JSON merge patch. */
function merged(target, patch) {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch
  const entries = Object.entries(patch).map(([name, value]) => [name, merged(target?.[name], value)])
  return Object.fromEntries(Object.entries({ ...target, ...Object.fromEntries(entries) }).filter(([, v]) => v !== null))
}

/** Writes objects with the managedFields, generations and audit events that an API server gives them. */
export function scriptedWrites(startMs: number) {
  const [writes, audit]: [ReplayedWrite[], object[]] = [[], []]
  const objects = new Map<string, object>()

  function store(key: string, object, verb: string, { manager, subresource, user }: Writer, before = object) {
    const { atMs } = script
    if (object === null) objects.delete(key)
    else objects.set(key, object)
    const write = { atMs, key, value: object && Buffer.from(JSON.stringify(object)) }
    writes.push(write)
    const { apiVersion, metadata } = before
    const folder = key.split('/').at(metadata.namespace ? -3 : -2)
    const resource = folder === 'minions' ? 'nodes' : folder
    const apiGroup = apiVersion.split('/').at(-2)
    if (user !== undefined)
      audit.push({
        level: 'Metadata',
        auditID: `scripted-${writes.length}`,
        stage: 'ResponseComplete',
        verb,
        requestURI: '/',
        user: { username: user },
        userAgent: `${manager ?? 'client'}/v1`,
        objectRef: { resource, apiGroup, namespace: metadata.namespace, name: metadata.name, subresource },
        responseStatus: { code: verb === 'create' ? 201 : 200 },
        requestReceivedTimestamp: new Date(atMs - 4).toISOString(),
        stageTimestamp: new Date(atMs + 1).toISOString(),
      })
    script.atMs += 20
    return write
  }

  function withManager(object, patch, { manager, subresource }: Writer) {
    if (manager === null) return object
    const isOwn = (entry) => entry.manager === manager && entry.subresource === subresource
    const { managedFields = [] } = object.metadata
    const own = managedFields.find(isOwn)?.fieldsV1
    const fieldsV1 = merged(typeof own === 'string' ? JSON.parse(own) : own, treeOf(patch))
    const entry = { manager, operation: 'Update', subresource, time: script.time(), fieldsV1 }
    return merged(object, { metadata: { managedFields: [...managedFields.filter((one) => !isOwn(one)), entry] } })
  }

  const script = {
    atMs: startMs,
    startMs,
    writes,
    audit,
    time: () => new Date(script.atMs).toISOString().replace(/\.\d+/, ''),
    get: (key: string) => objects.get(key),
    /** Continues from a recorded version. */
    adopt: ({ key, value }: ReplayedWrite) =>
      value ? objects.set(key, decodeStored(value).object) : objects.delete(key),
    /** The key gives the name and the namespace. */
    create(key: string, object, writer: Writer, isNamespaced = true) {
      const [namespace, name] = key.split('/').slice(-2)
      const identity = {
        name,
        ...(isNamespaced && { namespace }),
        uid: `uid-${name}`,
        creationTimestamp: script.time(),
      }
      const created = merged(object, { metadata: { ...identity, ...(object.spec && { generation: 1 }) } })
      return store(key, withManager(created, object, writer), 'create', writer)
    },
    patch(key: string, patch, writer: Writer) {
      const { generation } = objects.get(key).metadata
      const raised = patch.spec && generation ? { metadata: { generation: generation + 1 } } : {}
      return store(key, withManager(merged(merged(objects.get(key), patch), raised), patch, writer), 'patch', writer)
    },
    remove: (key: string, user?: string) => store(key, null, 'delete', { manager: null, user }, objects.get(key)),
    ownedBy(key: string, controller = true) {
      const { apiVersion, kind, metadata } = objects.get(key)
      return { ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller }] }
    },
  }
  return script
}
