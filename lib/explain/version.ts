import type { JsonObject } from '../kubernetes/decode/decodeObject'
import type { ChangeRow } from '../store/store'

/** A decoded version of an object. If the value cannot be read, `object` has only a name and no `kind`. */
export interface ObjectVersion {
  readonly key: string
  readonly resource: string
  readonly namespace: string | null
  readonly name: string
  readonly revision: bigint
  readonly atMs: number
  readonly object: JsonObject
}

export interface ObjectChange {
  readonly key: string
  readonly revision: bigint
  readonly atMs: number
  readonly row: ChangeRow
  readonly before: ObjectVersion | null
  readonly after: ObjectVersion | null
}
