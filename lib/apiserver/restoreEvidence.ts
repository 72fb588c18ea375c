import { AppError } from '../core/errors'
import { isJsonObject } from '../core/json/jsonObject'
import type { ApiClient } from './apiClient'
import { pathOf } from './apiEvent'
import type { ObjectStream } from './objectStream'
import { revisionOf, servedObject } from './parseObject'

/**
 * Finds what proves that the cluster behind an API server was restored (ADR 0011). Only a list at exactly the requested
 * revision counts, because any other can come from the stale cache of one API server.
 */

export class RestoredError extends AppError {
  /** The reason of the new epoch. */
  readonly reason: string

  constructor(proof: string) {
    super('NOT_COVERED', `The cluster was restored: ${proof}.`)
    this.reason = `restored from a backup: ${proof}`
  }
}

interface RecordedChange {
  readonly key: Uint8Array
  readonly revision: bigint
  readonly isDelete: boolean
}

/** Reads an object at the revision of its recorded change. Rejects with a `RestoredError` if the two differ. */
export async function verifyChange(
  client: ApiClient,
  streams: readonly Pick<ObjectStream, 'keyPrefix' | 'resource'>[],
  { revision, isDelete, ...change }: RecordedChange,
  signal: AbortSignal,
): Promise<void> {
  const key = Buffer.from(change.key).toString('utf8')
  const stream = streams.find(({ keyPrefix }) => key.startsWith(keyPrefix))
  if (stream === undefined) return
  const parts = key.slice(stream.keyPrefix.length).split('/')
  const namespace = stream.resource.namespaced ? parts.shift() : undefined
  const name = parts.join('/')
  const query = {
    fieldSelector: `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`,
    resourceVersion: String(revision),
    resourceVersionMatch: 'Exact',
  }
  const list = await client.json(pathOf({ ...stream.resource, namespace }), query, signal).catch(nullIfUnreadable)
  if (list === null || !Array.isArray(list.items) || revisionOf(list) !== revision) return
  const found = list.items
    .filter(isJsonObject)
    .map(servedObject)
    .find((object) => object.name === name && object.namespace === (namespace ?? null))
  if (isDelete) {
    if (found !== undefined && found.revision < revision) throw undeletedError(key, found.revision)
  } else if (found === undefined) {
    throw new RestoredError(`${key} was recorded at revision ${revision}, but did not exist then`)
  } else if (found.revision < revision) throw revertedError(key, revision, found.revision)
}

export const revertedError = (key: string, recorded: bigint, served: bigint) =>
  new RestoredError(`${key} was recorded at revision ${recorded}, but the apiserver has it from revision ${served}`)

export const undeletedError = (key: string, served: bigint) =>
  new RestoredError(`${key} is not in the recorded state, but the apiserver has it from revision ${served}`)

/** A compacted revision, a removed resource and a withdrawn permission prove nothing. */
function nullIfUnreadable(error: unknown): null {
  if (error instanceof AppError && ['NOT_COVERED', 'NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code)) return null
  throw error
}
