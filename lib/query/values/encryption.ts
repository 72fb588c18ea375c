import type { EncryptionUse, InputOf, ResponseOf } from '../../contract'
import { encryptionOf } from '../../kubernetes/decode/encryptionAtRest'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import type { ClusterRef, ValueRow } from '../../store/store'
import { textOfBytes } from '../common/keyBytes'
import { coveredMoment } from '../common/moment'
import { clusterOf, type Scope } from '../common/scope'
import { sideBySide } from '../common/sideBySide'

/** Reports the key that encrypts each object, so that users know when an old encryption key can be removed. */

/** A resource is treated as unencrypted if none of its first objects is encrypted. */
const lookedAt = 20
const readMost = 20_000
const keysNamed = 50

export async function encryption(scope: Scope, input: InputOf<'encryption'>): Promise<ResponseOf<'encryption'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const moment = await coveredMoment(scope, cluster, 'now')
  const uses = new Map<string, Use>()
  let read = 0
  for await (const [place, row] of objectsOf(scope, cluster, moment, uses)) {
    if (read++ === readMost) return { items: itemsOf(uses), complete: false }
    if (row === null) continue
    const use = useOf(row)
    const id = JSON.stringify([place, use.state, use.provider, use.key])
    const known = uses.get(id) ?? { ...use, place, resource: row.resource ?? place, objects: 0, keys: [], revision: 0n }
    uses.set(id, known)
    known.objects++
    if (known.keys.length < keysNamed) known.keys.push(textOfBytes(row.key) ?? '')
    if (row.revision > known.revision) known.revision = row.revision
  }
  return { items: itemsOf(uses), complete: true }
}

interface Use extends Omit<EncryptionUse, 'newest'> {
  /** The key prefix of the resource. */
  readonly place: string
  revision: bigint
}

/** The key of a custom resource has its API group before the resource name. */
const places = /^\/?[^/]+\/(?:[^/]+\.[^/]+\/)?[^/]+\//
const placeOf = (key: Uint8Array = new Uint8Array()) => places.exec(textOfBytes(key) ?? '')?.[0] ?? ''

/** Yields a null row for each key that is skipped individually, so that it counts towards the limit. */
async function* objectsOf(
  { reader, signal }: Scope,
  cluster: ClusterRef,
  { epoch, revision }: { epoch: number; revision: bigint },
  uses: ReadonlyMap<string, Use>,
): AsyncGenerator<[prefix: string, row: ValueRow | null]> {
  const all = { from: new Uint8Array(0), to: new Uint8Array(0) }
  let place = ''
  let looked = 0
  let afterKey: Uint8Array | null = null
  for (;;) {
    const page = await reader.keysAt(cluster, epoch, revision, all, { limit: 10 * lookedAt, afterKey })
    if (page.length === 0) return
    // Reading thousands of values takes about a second, so let other requests run.
    await new Promise(setImmediate)
    signal?.throwIfAborted()
    for (let from = 0; from < page.length; ) {
      const own = placeOf(page[from]?.key)
      if (own !== place) looked = 0
      place = own
      const next = page.findIndex(({ key }, at) => at > from && placeOf(key) !== own)
      const end = next === -1 ? page.length : next
      const isPlain =
        looked >= lookedAt && ![...uses.values()].some((use) => use.place === own && use.state !== 'plain')
      const some = page.slice(from, looked < lookedAt ? Math.min(end, from + lookedAt - looked) : end)
      from += some.length
      looked += some.length
      // 0xff never occurs in UTF-8, so this skips the rest of the resource. Keys without a resource are not contiguous.
      afterKey =
        isPlain && own !== '' ? Buffer.concat([Buffer.from(own), Uint8Array.of(0xff)]) : (some.at(-1)?.key ?? null)
      if (isPlain && own === '') yield* some.map((): [string, null] => [own, null])
      if (isPlain) continue
      for await (const row of sideBySide(some, ({ key }) => reader.valueAt(cluster, epoch, key, revision))) {
        if (row !== null) yield [own, row]
      }
    }
  }
}

function useOf({ value, fingerprint }: ValueRow): Pick<EncryptionUse, 'state' | 'provider' | 'key'> {
  const kept = fingerprint === null ? null : readFingerprint(fingerprint)
  const found = value === null ? (kept?.encryption ?? null) : encryptionOf(value)
  if (found !== null) return { state: 'encrypted', provider: found.provider, key: found.key || null }
  const isKnown = value !== null || kept?.entries != null
  return { state: isKnown ? 'plain' : 'unknown', provider: null, key: null }
}

/** Lists only resources with encrypted objects. Within each, the most recently used key comes first. */
function itemsOf(uses: ReadonlyMap<string, Use>): EncryptionUse[] {
  const all = [...uses.values()]
  const ofPlace = (place: string) => all.filter((use) => use.place === place)
  return all
    .filter(({ place }) => ofPlace(place).some(({ state }) => state === 'encrypted'))
    .sort((a, b) => a.place.localeCompare(b.place) || (a.revision < b.revision ? 1 : -1))
    .map(({ place, revision, ...use }) => ({
      ...use,
      newest: ofPlace(place).every((other) => other.revision <= revision),
    }))
}
