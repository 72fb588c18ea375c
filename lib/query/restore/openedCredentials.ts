import { stringifyExactJson } from '../../core/json/exactJson'
import { isEqualJson } from '../../core/json/isEqualJson'
import type { Scope } from '../../history/common/scope'
import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { parseContainer } from '../../kubernetes/decode/recogniseValue'
import { type PatchOperation, undoPatch } from '../../kubernetes/restore/undoPatch'

/**
 * Finds out whether a file has opened credentials. It examines what is written, because a rollback also opens versions
 * that it only compares. Without `unseal`, nothing is examined.
 */

const bytesOf = (object: JsonObject) => Buffer.from(stringifyExactJson(object))

export function valueHasCredentials({ hideOpened }: Scope, key: Uint8Array, value: Uint8Array | null): boolean {
  return hideOpened !== undefined && value !== null && Buffer.compare(hideOpened.value(key, value), value) !== 0
}

export function objectHasCredentials(scope: Scope, key: Uint8Array, object: JsonObject | undefined): boolean {
  if (scope.hideOpened === undefined || object === undefined) return false
  return valueHasCredentials(scope, key, bytesOf(object))
}

/** An operation lacks the name that shows a value to be a credential, so the patch is derived again without them. */
export function patchHasCredentials(
  { hideOpened }: Scope,
  key: Uint8Array,
  versions: Readonly<Record<'before' | 'after' | 'live', JsonObject>>,
  operations: readonly PatchOperation[],
): boolean {
  if (hideOpened === undefined) return false
  const hidden = (object: JsonObject): JsonObject => {
    const parsed = parseContainer(Buffer.from(hideOpened.value(key, bytesOf(object))).toString())
    return isJsonObject(parsed) ? parsed : {}
  }
  const { before, after, live } = versions
  return !isEqualJson(
    operations,
    undoPatch({ before: hidden(before), after: hidden(after), live: hidden(live) }).operations,
  )
}

export interface FilePart {
  readonly text: string
  readonly hasCredentials?: boolean
}

/** A download is named before it is sent, and can be too large for memory. So its parts are generated twice. */
export async function partsHaveCredentials(scope: Scope, parts: () => AsyncIterable<FilePart>): Promise<boolean> {
  if (scope.hideOpened === undefined) return false
  for await (const { hasCredentials } of parts()) {
    scope.signal?.throwIfAborted()
    if (hasCredentials) return true
  }
  return false
}
