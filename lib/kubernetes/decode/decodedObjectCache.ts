/**
 * A size-bounded cache of the last decoded version of each key. Describing a change requires the decoded previous
 * version, and most changes come from a few keys, such as leases and busy pods.
 */
import { createBoundedCache } from '../../core/boundedCache'
import { cborAsJson, isCbor } from './cbor'
import { DecodedFields, type FieldReuse } from './decodedFields'
import { bufferOf, decodeObject, isKubernetesProtobuf, type JsonObject } from './decodeObject'
import { isKubernetesJson, parseContainer } from './recogniseValue'

/** This limit counts encoded bytes. The decoded objects take about three times as much memory. */
const maxCacheBytes = 2 * 1024 * 1024
const maxValueBytes = 16 * 1024

export interface DecodedValue {
  /** Null if the value is not a Kubernetes object. */
  readonly object: JsonObject | null
  /** The reason why a value with a Kubernetes header could not be decoded. */
  readonly failure: string | null
  /** The protobuf bytes that the schema in tables.ts cannot decode. They are kept to detect changes in them. */
  readonly undecoded?: string | undefined
  /** The fields that the key's next version can reuse. */
  readonly fields?: DecodedFields | undefined
}

/** The results that `keep` saves for `decodeOnce`. An entry is dropped when its byte array is garbage collected. */
const described = new WeakMap<Uint8Array, DecodedValue>()

/** Like `decodeStored`, but reuses the result that `keep` saved for this array. Do not modify the result. */
export const decodeOnce = (value: Uint8Array): DecodedValue => described.get(value) ?? decodeStored(value)

export class DecodedObjectCache {
  readonly #byKey = createBoundedCache<string, { readonly value: Uint8Array; readonly decoded: DecodedValue }>(
    maxCacheBytes,
  )

  /** Decodes those parts of `value` that differ from the version cached for `key`. Do not modify the result. */
  decode(key: string, value: Uint8Array): DecodedValue {
    const cached = this.#byKey.get(key)
    if (cached !== undefined && (cached.value === value || bufferOf(cached.value).equals(value))) return cached.decoded
    const fields = cached?.decoded.fields
    return decodeWith(value, { fields: new DecodedFields(), previous: fields && { bytes: cached.value, fields } })
  }

  /** Caches the newest version of a key. The bytes are copied because they may be a view of a large message. */
  keep(key: string, value: Uint8Array, decoded: DecodedValue): void {
    if (decoded.object !== null) described.set(value, decoded)
    if (decoded.object === null || value.length > maxValueBytes) this.#byKey.delete(key)
    else this.#byKey.set(key, { value: new Uint8Array(value), decoded }, value.length)
  }

  drop(key: string): void {
    this.#byKey.delete(key)
  }
}

/** Decodes protobuf, CBOR or JSON, without a cache. For protobuf, the field sets in managedFields stay text. */
export const decodeStored = (value: Uint8Array): DecodedValue => decodeWith(value, undefined)

function decodeWith(value: Uint8Array, reuse: FieldReuse | undefined): DecodedValue {
  if (isKubernetesProtobuf(value)) {
    const { object = null, failure = null, undecoded } = decodeObject(value, { fieldSetsAsText: true, reuse })
    return { object, failure, undecoded, fields: reuse?.fields }
  }
  if (isCbor(value)) {
    const json = cborAsJson(value)
    return json === null ? { object: null, failure: 'it is not valid CBOR' } : decodeStored(json)
  }
  if (value[0] !== 0x7b) return { object: null, failure: null }
  const parsed = parseContainer(bufferOf(value).toString('utf8'))
  return { object: isKubernetesJson(parsed) ? parsed : null, failure: null }
}
