/** Lists the ConfigMaps and Secrets that a Pod's containers use, how they use them, and when each container started. */
import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'

export type ConfigKind = 'ConfigMap' | 'Secret'
export type ConfigMethod = 'env' | 'envFrom' | 'volume' | 'subPath' | 'imagePullSecrets'

export interface ConfigUse {
  readonly container: string
  /** RFC 3339, as the kubelet reported it. */
  readonly startedAt: string
  readonly kind: ConfigKind
  readonly name: string
  readonly way: ConfigMethod
  /** The entries that the container reads, or null if it reads all of them. */
  readonly keys: readonly string[] | null
}

/** Only running containers are included. */
export function configUsesOf(pod: JsonObject): ConfigUse[] {
  const [spec, status] = [objectAt(pod, 'spec'), objectAt(pod, 'status')]
  const statuses = ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'].flatMap((list) =>
    objectsAt(status, list),
  )
  const startedAt = new Map<string, string>()
  for (const one of statuses) {
    const running = objectAt(objectAt(one, 'state'), 'running')
    if (typeof one.name === 'string' && typeof running.startedAt === 'string')
      startedAt.set(one.name, running.startedAt)
  }
  const volumes = new Map(objectsAt(spec, 'volumes').map((volume) => [String(volume.name), sourcesOf(volume)]))
  const pull = objectsAt(spec, 'imagePullSecrets').flatMap((one) => refOf('Secret', one.name))
  const containers = ['containers', 'initContainers', 'ephemeralContainers'].flatMap((list) => objectsAt(spec, list))
  return containers.flatMap((container) => {
    const name = String(container.name)
    const since = startedAt.get(name)
    if (since === undefined) return []
    const found = [
      ...envOf(container),
      ...mountsOf(container, volumes),
      ...pull.map((ref) => ({ ...ref, way: 'imagePullSecrets' as const, keys: null })),
    ]
    return mergeUses(found).map((use) => ({ container: name, startedAt: since, ...use }))
  })
}

type Ref = Pick<ConfigUse, 'kind' | 'name'>
type Use = Ref & Pick<ConfigUse, 'keys' | 'way'>
type Source = Ref & { readonly items: readonly JsonObject[] }

/** Merges the uses of the same object and method into one that lists all of their keys. */
function mergeUses(uses: readonly Use[]): Use[] {
  const found = new Map<string, Use>()
  for (const use of uses) {
    const id = `${use.kind} ${use.name} ${use.way}`
    const before = found.get(id)
    const readsAllKeys = use.keys === null || before?.keys === null
    const keys = readsAllKeys ? null : [...new Set([...(before?.keys ?? []), ...(use.keys ?? [])])].sort()
    found.set(id, { ...use, keys })
  }
  return [...found.values()]
}

function envOf(container: JsonObject): Use[] {
  const single = objectsAt(container, 'env').flatMap((one) => {
    const from = objectAt(one, 'valueFrom')
    return [
      ...entryOf('ConfigMap', objectAt(from, 'configMapKeyRef')),
      ...entryOf('Secret', objectAt(from, 'secretKeyRef')),
    ]
  })
  const bulk = objectsAt(container, 'envFrom').flatMap((one) =>
    [
      ...refOf('ConfigMap', objectAt(one, 'configMapRef').name),
      ...refOf('Secret', objectAt(one, 'secretRef').name),
    ].map((ref) => ({ ...ref, way: 'envFrom' as const, keys: null })),
  )
  return [...single, ...bulk]
}

function entryOf(kind: ConfigKind, { name, key }: JsonObject): Use[] {
  return refOf(kind, name).map((ref) => ({ ...ref, way: 'env', keys: typeof key === 'string' ? [key] : null }))
}

/** A file mounted with subPath is never refreshed. A mounted volume is refreshed within a minute or two. */
function mountsOf(container: JsonObject, volumes: ReadonlyMap<string, readonly Source[]>): Use[] {
  return objectsAt(container, 'volumeMounts').flatMap((mount) => {
    const pinned = [mount.subPath, mount.subPathExpr].some((path) => typeof path === 'string' && path !== '')
    const way: ConfigMethod = pinned ? 'subPath' : 'volume'
    const file = typeof mount.subPath === 'string' && mount.subPath !== '' ? mount.subPath : null
    return (volumes.get(String(mount.name)) ?? []).flatMap(({ items, ...ref }) => {
      const keys = keysOf(items, file)
      return keys?.length === 0 ? [] : [{ ...ref, way, keys }]
    })
  })
}

/**
 * Returns the ConfigMap or Secret keys that a volume mounts at `file`, or at any path if `file` is null. Returns null
 * if all keys are mounted.
 */
function keysOf(items: readonly JsonObject[], file: string | null): readonly string[] | null {
  if (items.length === 0) return file === null ? null : [file]
  const shown = items.filter(({ path }) => file === null || path === file || String(path).startsWith(`${file}/`))
  return shown.map(({ key }) => String(key))
}

function sourcesOf(volume: JsonObject): Source[] {
  const projected = objectsAt(objectAt(volume, 'projected'), 'sources')
  return [
    ...sourceOf('ConfigMap', objectAt(volume, 'configMap')),
    ...sourceOf('Secret', objectAt(volume, 'secret')),
    ...projected.flatMap((source) => [
      ...sourceOf('ConfigMap', objectAt(source, 'configMap')),
      ...sourceOf('Secret', objectAt(source, 'secret')),
    ]),
  ]
}

function sourceOf(kind: ConfigKind, part: JsonObject): Source[] {
  return refOf(kind, part.name ?? part.secretName).map((ref) => ({ ...ref, items: objectsAt(part, 'items') }))
}

function refOf(kind: ConfigKind, name: unknown): Ref[] {
  return typeof name === 'string' && name !== '' ? [{ kind, name }] : []
}
