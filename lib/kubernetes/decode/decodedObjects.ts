/**
 * The objects of the last described versions: the next change of the same key needs its predecessor decoded, and most
 * changes come from few keys (leases, busy pods). Bounded by the size of what is kept.
 */
import { createBoundedCache } from '../../core/boundedCache'
import { bufferOf, decodeObject, isKubernetesProtobuf, type JsonObject } from './decodeObject'
import { isKubernetesJson, parseContainer } from './recogniseValue'

/** Of the values; decoded they take some three times as much. */
const keptBytes = 2 * 1024 * 1024
const maxValueBytes = 16 * 1024

export interface DecodedValue {
  /** Null: not a Kubernetes object. */
  readonly object: JsonObject | null
  /** Why it could not be decoded although it claims to be one. */
  readonly failure: string | null
  /** The protobuf bytes that are not in the tables. */
  readonly undecoded?: string | undefined
}

export class DecodedObjects {
  readonly #byKey = createBoundedCache<string, { readonly value: Uint8Array; readonly decoded: DecodedValue }>(
    keptBytes,
  )

  /** Decodes `value`, or hands back what the same bytes of this key were decoded to. */
  decode(key: string, value: Uint8Array): DecodedValue {
    const held = this.#byKey.get(key)
    if (held !== undefined && (held.value === value || bufferOf(held.value).equals(value))) return held.decoded
    return decodeValue(value)
  }

  /** Keeps the newest version of a key. The bytes are copied: the caller's may be part of a large message. */
  keep(key: string, value: Uint8Array, decoded: DecodedValue): void {
    if (decoded.object === null || value.length > maxValueBytes) this.#byKey.delete(key)
    else this.#byKey.set(key, { value: new Uint8Array(value), decoded }, value.length)
  }

  drop(key: string): void {
    this.#byKey.delete(key)
  }
}

/** With managedFields' field sets as text when the value is protobuf. */
export function decodeValue(value: Uint8Array): DecodedValue {
  if (isKubernetesProtobuf(value)) {
    const decoded = decodeObject(value, { fieldSetsAsText: true })
    return { object: decoded.object ?? null, failure: decoded.failure ?? null, undecoded: decoded.undecoded }
  }
  if (value[0] !== 0x7b) return { object: null, failure: null }
  const parsed = parseContainer(bufferOf(value).toString('utf8'))
  return { object: isKubernetesJson(parsed) ? parsed : null, failure: null }
}
