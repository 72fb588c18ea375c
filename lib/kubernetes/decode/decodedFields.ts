/**
 * Most writes change a small part of an object, such as its status. A field whose bytes are the same as in the previous
 * version is not decoded again. Both versions then share its value, so comparing them can skip it too.
 */

interface DecodedField {
  /** Identifies a field of a message type. */
  readonly field: object
  readonly at: number
  readonly end: number
  readonly value: unknown
}

/** Fields such as `spec` and `status.conditions` are at depth 1 and 2. Deeper or shorter ones are cheaper to decode. */
const maxDepth = 2
const minBytes = 64
/** Limits the search for a field in a long list. */
const maxFields = 200

export const isWorthReusing = (depth: number, bytes: number): boolean => depth <= maxDepth && bytes >= minBytes

/** The large fields of one version. Their values are shared, and must not be modified. */
export class DecodedFields {
  readonly #fields: DecodedField[] = []

  add(field: object, at: number, end: number, value: unknown): void {
    if (this.#fields.length < maxFields) this.#fields.push({ field, at, end, value })
  }

  /** Returns the value that `field` had with the bytes `bytes[at, end)`. `own` has the bytes of this version. */
  find(own: Uint8Array, field: object, bytes: Buffer, at: number, end: number): unknown {
    for (const known of this.#fields) {
      if (known.field !== field || known.end - known.at !== end - at) continue
      if (bytes.compare(own, known.at, known.end, at, end) === 0) return known.value
    }
    return undefined
  }
}

export interface FieldReuse {
  /** Receives the fields of the version that is being decoded. */
  readonly fields: DecodedFields
  readonly previous: { readonly bytes: Uint8Array; readonly fields: DecodedFields } | undefined
}
