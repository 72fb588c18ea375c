import { AppError } from '../core/errors'
import { type ListedObject, readObjectAt } from './listResource'
import { keyTail, type ObjectStream } from './objectStream'
import type { ReadContext } from './readPage'

/**
 * Finds what proves that the cluster behind an API server was restored (ADR 0011). Only a list at exactly the requested
 * revision counts, because any other can come from the stale cache of one API server.
 */

export class RestoredError extends AppError {
  /** The reason of the new epoch. */
  readonly reason: string
  /** The cluster's revision, if it is below the recorded one. */
  readonly fellTo: bigint | undefined

  constructor(proof: string, fellTo?: bigint) {
    super('NOT_COVERED', `The cluster was restored: ${proof}.`)
    this.reason = `restored from a backup: ${proof}`
    this.fellTo = fellTo
  }
}

interface RecordedChange {
  readonly key: Uint8Array
  readonly revision: bigint
  readonly isDelete: boolean
}

/** Reads an object at the revision of its recorded change. Rejects with a `RestoredError` if the two differ. */
export async function verifyChange(
  streams: readonly Pick<ObjectStream, 'keyPrefix' | 'resource'>[],
  { revision, isDelete, ...change }: RecordedChange,
  context: ReadContext,
): Promise<void> {
  const key = Buffer.from(change.key).toString('utf8')
  const stream = streams.find(({ keyPrefix }) => key.startsWith(keyPrefix))
  if (stream === undefined) return
  const parts = key.slice(stream.keyPrefix.length).split('/')
  const namespace = (stream.resource.namespaced && parts.shift()) || null
  const object = { namespace, name: parts.join('/') }
  const found = await readObjectAt(stream.resource, object, revision, context).catch(unknownIfUnreadable)
  if (found === 'unknown') return
  if (isDelete) {
    if (found !== null && found.revision < revision) throw undeletedError(key, found.revision)
  } else if (found === null) {
    throw new RestoredError(`${key} was recorded at revision ${revision}, but did not exist then`)
  } else if (found.revision < revision) throw revertedError(key, revision, found.revision)
}

/** Rejects with a `RestoredError` if the recorded history rules out this version of an object at `pinned`. */
export async function verifyListed(
  stream: ObjectStream,
  object: ListedObject,
  pinned: bigint,
  hasChangeAt: (revision: bigint) => Promise<boolean>,
): Promise<void> {
  const name = keyTail(object)
  const known = stream.modRevisionOf(name)
  if (known !== null) {
    if (object.revision < known && known <= pinned) throw revertedError(stream.keyPrefix + name, known, object.revision)
    return
  }
  // A watch can lose an event, so an unknown object is no proof by itself. A change that is recorded at its revision is:
  // either that is this version, which was deleted later, or the revision was used twice.
  const isPast = object.revision <= stream.frontier && stream.frontier < pinned
  if (isPast && stream.isRecorded(name) && (await hasChangeAt(object.revision)))
    throw undeletedError(stream.keyPrefix + name, object.revision)
}

const revertedError = (key: string, recorded: bigint, served: bigint) =>
  new RestoredError(`${key} was recorded at revision ${recorded}, but the apiserver has it from revision ${served}`)

const undeletedError = (key: string, served: bigint) =>
  new RestoredError(`${key} is not in the recorded state, but the apiserver has it from revision ${served}`)

/** A compacted revision, a removed resource and a withdrawn permission prove nothing. */
function unknownIfUnreadable(error: unknown): 'unknown' {
  if (error instanceof AppError && ['NOT_COVERED', 'NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code))
    return 'unknown'
  throw error
}
