import { createBoundedCache } from '../../core/boundedCache'
import type { KeyEvent } from '../../etcd'
import { bufferOf, decodeObject, isJsonObject, isKubernetesProtobuf } from '../../kubernetes/decode/decodeObject'
import { keyPrefixes, parseKeyText, textOfKey } from '../../kubernetes/decode/parseKey'
import { parseContainer } from '../../kubernetes/decode/recogniseValue'

/**
 * Decides whether a write is a renewal: it repeats what the key said before, and only its progress moves on (ADR 0045).
 * It is cautious, because a write that it does not recognize only costs a commit.
 */

/** What a value says, and the times and numbers in it that may be progress. */
interface Reading {
  readonly statement: string
  readonly numbers: readonly string[]
}

/** How one number of a key has grown. */
interface Growth {
  readonly value: string
  readonly steps: number
  readonly sinceMs: number
  readonly lastMs: number
}

/** A shorter Lease could look expired while its renewal waits. */
const minLeaseSeconds = 15
/** Enough for the Leases of 5,000 Nodes. The renewal of a forgotten key is committed like any other change. */
const cacheBytes = 4 * 1024 * 1024
const growthBytes = 100
/** Heartbeats are small. Larger values are not examined, because that would slow down a busy cluster. */
const maxPlainBytes = 2_048
/** A number is progress once it has grown this often and for this long, so that a few edits in a row do not wait. */
const minSteps = 3
const minGrowingMs = 30_000
/** After a longer pause, a number has to become progress again. */
const maxPauseMs = 60_000
/** A time, or a number that is not part of a name, an address or a version. */
const timeOrNumber = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?|(?<![\w.-]|[\w.\]]:)\d+(?:\.\d+)?(?![\w.-])/g

export class RenewalRecognizer {
  readonly #prefixes: readonly string[]
  readonly #known = createBoundedCache<string, { statement: string; growths: readonly Growth[] }>(cacheBytes)

  constructor(prefixes: readonly string[]) {
    this.#prefixes = keyPrefixes(prefixes)
  }

  /** Must be called for every write, in order. After a write was missed, call `forget`. */
  renews(event: KeyEvent, atMs: number): boolean {
    const key = textOfKey(event.key)
    const reading = event.type === 'put' ? this.#read(key, event) : null
    if (reading === null) {
      this.#known.delete(key)
      return false
    }
    const { statement, numbers } = reading
    const known = this.#known.get(key)
    const before = known?.statement === statement ? known.growths : null
    const growths = numbers.map((value, index) => grown(before?.[index], value, atMs))
    this.#known.set(key, { statement, growths }, key.length + statement.length + growthBytes * growths.length)
    return before !== null && growths.every((growth, index) => growth === before[index] || isProgress(growth))
  }

  forget(): void {
    this.#known.clear()
  }

  #read(key: string, event: KeyEvent): Reading | null {
    // Most writes are other Kubernetes objects, and their keys need not be parsed.
    if (isKubernetesProtobuf(event.value) && !key.includes('leases/')) return null
    const resource = parseKeyText(key, this.#prefixes)?.resource
    if (resource === undefined) return readPlain(event)
    // The key under `masterleases` names its holder, which is an API server.
    const holder = resource === 'leases' ? holderOf(event.value) : resource === 'masterleases' ? '' : null
    // Other Kubernetes objects never wait, because workloads are derived from them.
    return holder === null ? null : { statement: holder, numbers: [] }
  }
}

/** Returns null for a Lease that is released, short or unreadable. */
function holderOf(value: Uint8Array): string | null {
  const lease = isKubernetesProtobuf(value)
    ? decodeObject(value, { fieldSetsAsText: true }).object
    : parseContainer(bufferOf(value).toString())
  const spec = isJsonObject(lease) ? lease.spec : null
  if (!isJsonObject(spec) || !(Number(spec.leaseDurationSeconds) >= minLeaseSeconds)) return null
  return typeof spec.holderIdentity === 'string' && spec.holderIdentity !== '' ? spec.holderIdentity : null
}

/** The key's version counts as one of its numbers, so that a value that is regularly saved unchanged is a renewal too. */
function readPlain({ value, version, leaseId }: KeyEvent): Reading | null {
  if (version <= 1n || value.length > maxPlainBytes || isKubernetesProtobuf(value)) return null
  const numbers = [String(version)]
  const rest = bufferOf(value)
    .toString('latin1')
    .replace(timeOrNumber, (found) => {
      numbers.push(found)
      // Text that is read as Latin-1 cannot contain this placeholder.
      return '\u0100'
    })
  return { statement: `${leaseId} ${rest}`, numbers }
}

/** Returns `before` itself if the number is unchanged. */
function grown(before: Growth | undefined, value: string, atMs: number): Growth {
  if (before?.value === value) return before
  return before !== undefined && isGreater(value, before.value) && atMs - before.lastMs <= maxPauseMs
    ? { value, steps: before.steps + 1, sinceMs: before.sinceMs, lastMs: atMs }
    : { value, steps: 0, sinceMs: atMs, lastMs: atMs }
}

const isGreater = (a: string, b: string) => (a.includes(':') ? a > b : Number(a) > Number(b))

const isProgress = ({ steps, sinceMs, lastMs }: Growth) => steps >= minSteps && lastMs - sinceMs >= minGrowingMs
