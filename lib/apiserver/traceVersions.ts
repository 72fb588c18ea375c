import type { ListedObject } from './listResource'
import { readObjectAt } from './listResource'
import { keyTail, type ObjectStream, type Succession } from './objectStream'
import type { ReadContext } from './readPage'

export interface TracedVersion {
  readonly object: ListedObject
  readonly succession: Succession
}

export interface Trace {
  /** Oldest first. The last one is the listed version. */
  readonly versions: readonly TracedVersion[]
  /** True if no change of this key is missing since its known version, or since the object's creation. */
  readonly isComplete: boolean
}

/**
 * Recovers the versions that a list skipped. A watch cache forgets them at a restart, but etcd keeps them until its next
 * compaction. The object is read at the revision before each of its versions, until a known version or none is found.
 *
 * `mayRead` limits the requests. `wasCreated` judges the oldest version if the trace ends early.
 */
export async function traceVersions(
  stream: ObjectStream,
  listed: ListedObject,
  context: ReadContext & {
    readonly mayRead: () => boolean
    readonly onFailure: () => void
    readonly wasCreated: (object: ListedObject) => boolean
  },
): Promise<Trace> {
  const known = stream.modRevisionOf(keyTail(listed))
  const later: TracedVersion[] = []
  let oldest = listed
  const end = (succession: Succession, isComplete: boolean): Trace => ({
    versions: [{ object: oldest, succession }, ...later],
    isComplete,
  })
  try {
    while (context.mayRead()) {
      const previous = await readObjectAt(stream.resource, listed, oldest.revision - 1n, context)
      if (previous === 'unknown' || (previous !== null && previous.revision >= oldest.revision)) break
      // If the key is known, the deletion of its earlier object is missing.
      if (previous === null) return end('first', known === null)
      if (known !== null && previous.revision <= known) return end('next', true)
      later.unshift({ object: oldest, succession: 'next' })
      oldest = previous
    }
  } catch {
    // The revision is usually compacted. The versions that were found are still valid.
  }
  context.onFailure()
  return end(context.wasCreated(oldest) ? 'created' : 'unknown', false)
}
