import type { PodConfigItem } from '../../contract'
import { typeAsEdit } from '../../contract/history/routine'
import { stringifyExactJson } from '../../core/json/exactJson'
import { mayBeEqual } from '../../core/text/placeholderText'
import { timeOf } from '../../core/time/instant'
import { incomparableNote } from '../../format/diffNotes'
import type { Scope } from '../../history/common/scope'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { type ConfigUse, configUsesOf } from '../../kubernetes/kinds/podConfig'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { entryPlaceholders, placeholderText } from '../../kubernetes/redact/placeholder'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'

/** Determines which version of each ConfigMap and Secret was current when a Pod's containers started. */

/** Most containers started with one of the newest versions, so these are read once for all of them. */
const newestVersions = 20
/** The newest version at a time is the wanted one, unless its time is an estimate. */
const versionsAtTime = 2
/** The limit of a search through versions whose times are estimates, or that changed no content. */
const versionLimit = 500

/** Lists the ConfigMaps and Secrets that a Pod uses. `prefix` is the part of this cluster's keys before `pods/`. */
export async function configItemsOf(
  pod: ValueRow,
  prefix: string,
  versions: ConfigVersions,
  wanted: { readonly kind?: ConfigUse['kind'] | undefined; readonly name?: string | undefined } = {},
): Promise<PodConfigItem[]> {
  const object = pod.value === null ? null : decodeStored(pod.value).object
  const items: PodConfigItem[] = []
  for (const use of object === null ? [] : configUsesOf(object)) {
    if (wanted.kind !== undefined && use.kind !== wanted.kind) continue
    if (wanted.name !== undefined && use.name !== wanted.name) continue
    items.push(await itemOf(use, pod, prefix, versions))
  }
  return items
}

async function itemOf(use: ConfigUse, pod: ValueRow, prefix: string, versions: ConfigVersions): Promise<PodConfigItem> {
  const namespace = pod.namespace ?? ''
  const key = `${prefix}${use.kind === 'ConfigMap' ? 'configmaps' : 'secrets'}/${namespace}/${use.name}`
  const startedMs = Date.parse(use.startedAt)
  // If `atSource` is `bound`, `atMs` can be only a lower bound on the time of the write. Such a write counts as preceding
  // the container's start only if its whole interval does, or if its revision is lower than the Pod's.
  const precedesStart = ({ atMs, atSource, revision, writtenBetween }: ChangeRow) =>
    atMs <= startedMs &&
    (atSource !== 'bound' || revision < pod.revision || (writtenBetween?.toMs ?? Infinity) <= startedMs)
  const current = await versions.find(key, () => true)
  const atStart = await versions.find(key, precedesStart, startedMs)
  const existing = current === undefined || current.op === 'delete' ? null : current
  return {
    namespace,
    pod: pod.name ?? '',
    container: use.container,
    startedAt: timeOf(startedMs),
    kind: use.kind,
    name: use.name,
    key,
    way: use.way,
    revisionAtStart: atStart === undefined || atStart.op === 'delete' ? null : String(atStart.revision),
    currentRevision: existing && String(existing.revision),
    ...(await stalenessOf(use, atStart, existing, versions)),
  }
}

async function stalenessOf(
  use: ConfigUse,
  atStart: ChangeRow | undefined,
  current: ChangeRow | null,
  versions: ConfigVersions,
): Promise<Pick<PodConfigItem, 'stale' | 'reason'>> {
  if (atStart === undefined && current === null) return { stale: null, reason: 'No version of it is recorded.' }
  if (atStart === undefined) return { stale: null, reason: 'All its recorded versions are newer than the container.' }
  if (atStart.op === 'delete')
    return { stale: current !== null, reason: 'It did not exist when the container started.' }
  if (current === null) return { stale: true, reason: 'It has been deleted since the container started.' }
  const derived = atStart.atSource === 'bound' ? ' (its time is an estimate)' : ''
  const from = `Inferred from timestamps: revision ${atStart.revision}${derived} was the latest when the container started`
  if (atStart.revision === current.revision) return { stale: false, reason: `${from}, and still is.` }
  if (use.way === 'imagePullSecrets') return { stale: false, reason: `${from}; it is only used to pull the image.` }
  const [old, now] = (await versions.isOnlyRewrittenSince(atStart))
    ? []
    : [await versions.content(atStart, use.keys), await versions.content(current, use.keys)]
  if (old !== undefined && now !== undefined && old !== now && mayBeEqual(old, now))
    return { stale: null, reason: incomparableNote }
  if (old === now) {
    const what = use.keys === null ? 'content' : `${use.keys.length === 1 ? 'entry' : 'entries'} ${use.keys.join(', ')}`
    return { stale: false, reason: `${from}; later revisions have the same ${what}.` }
  }
  return { stale: true, reason: `${from}; ${since[use.way]}.` }
}

const readOnce = 'it is read only once, at container start'
const since: Readonly<Record<Exclude<ConfigUse['way'], 'imagePullSecrets'>, string>> = {
  env: readOnce,
  envFrom: readOnce,
  subPath: 'a file mounted by subPath is not refreshed',
  volume: 'the kubelet has since refreshed the mounted files, but the process may still use the old content',
}

/** Caches the versions and contents of ConfigMaps and Secrets, because many containers share them. */
export class ConfigVersions {
  readonly #scope: Scope
  readonly #cluster: ClusterRow
  readonly #point: { readonly epoch: number; readonly revision: bigint }
  readonly #rows = new Map<string, Promise<ChangeRow[]>>()
  readonly #contents = new Map<string, Promise<string>>()

  constructor(scope: Scope, cluster: ClusterRow, point: { readonly epoch: number; readonly revision: bigint }) {
    this.#scope = scope
    this.#cluster = cluster
    this.#point = point
  }

  /** Returns the newest version that matches, up to the requested revision. No version after `toMs` may match. */
  async find(key: string, matches: (row: ChangeRow) => boolean, toMs?: number): Promise<ChangeRow | undefined> {
    const reads = [{ limit: newestVersions }, ...(toMs === undefined ? [] : [{ limit: versionsAtTime, toMs }])]
    for (const read of [...reads, { limit: versionLimit, toMs }]) {
      const rows = await this.#newest(key, read)
      const found = rows.find(matches)
      if (found !== undefined || rows.length < read.limit) return found
    }
    return undefined
  }

  #newest(key: string, { limit, toMs }: { limit: number; toMs?: number | undefined }): Promise<ChangeRow[]> {
    const { epoch, revision } = this.#point
    return this.#rows.getOrInsertComputed(`${limit} ${toMs} ${key}`, () =>
      this.#scope.reader.changes(
        this.#cluster,
        { key: Buffer.from(key), epoch, toRevision: revision, orUnobserved: true, ...(toMs !== undefined && { toMs }) },
        { order: 'desc', limit, after: null, withoutSummaries: true },
      ),
    )
  }

  /** Whether the writes since a version changed only metadata, or re-encrypted the same content. */
  async isOnlyRewrittenSince({ key, revision }: ChangeRow): Promise<boolean> {
    const found = await this.find(
      Buffer.from(key).toString(),
      (row) => row.revision <= revision || row.op !== 'update' || typeAsEdit(row) === 'spec',
    )
    return found !== undefined && found.revision <= revision
  }

  /** Returns a comparable string for the given entries, or for all if `keys` is null. Metadata is ignored. */
  content(row: ChangeRow, keys: readonly string[] | null): Promise<string> {
    const id = `${row.revision} ${Buffer.from(row.key).toString('latin1')} ${stringifyExactJson(keys)}`
    const cached = this.#contents.get(id)
    if (cached !== undefined) return cached
    const content = this.#read(row, keys)
    this.#contents.set(id, content)
    return content
  }

  async #read({ key, revision }: ChangeRow, keys: readonly string[] | null): Promise<string> {
    const row = await this.#scope.reader.valueAt(this.#cluster, this.#point.epoch, key, revision, {
      withoutSummary: true,
    })
    if (row?.fingerprint && row.value === null) return contentOfSecret(row.fingerprint, keys)
    const object = row?.value ? decodeStored(row.value).object : null
    if (object === null) return Buffer.from(row?.value ?? []).toString('latin1')
    return stringifyExactJson([object.data, object.binaryData].map((map) => entriesIn(map, keys)))
  }
}

function entriesIn(map: unknown, keys: readonly string[] | null): unknown {
  if (!isJsonObject(map)) return {}
  return keys === null ? map : Object.fromEntries(keys.filter((key) => key in map).map((key) => [key, map[key]]))
}

/** If the entries have no fingerprints, the fingerprint of the entire Secret is used. */
function contentOfSecret(fingerprint: Uint8Array, keys: readonly string[] | null): string {
  const parsed = readFingerprint(fingerprint)
  const entries = entryPlaceholders(parsed)
  if (keys === null || entries === null) return placeholderText(0, parsed.whole.subarray(0, 8), parsed.keyTag)
  return stringifyExactJson(Object.entries(entries).filter(([name]) => keys.includes(name)))
}
