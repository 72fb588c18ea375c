import { withDeadline } from '../core/time/withDeadline'
import { type ApiResource, pathOf } from './apiEvent'
import { causeOf, type FailureCause, isSpecific, ResourceError } from './failureCause'
import type { HeadReader } from './headReader'
import { listResource, readHeadRevision } from './listResource'
import type { ReadContext } from './readPage'

type Head = Pick<HeadReader, 'latest' | 'read'>

/**
 * Rejects unless the resource can be listed and is stored in the main etcd. Aggregated APIs or Events may use a separate
 * etcd, whose revisions cannot be ordered against those of the main one. A resource is in the main etcd if its revision
 * lies between two readings of the head.
 */
export async function probeResource(resource: ApiResource, head: Head, context: ReadContext): Promise<void> {
  const before = head.latest
  const revision = await readHeadRevision(resource, context)
  if (revision >= before && (revision <= head.latest || revision <= (await head.read()))) return
  throw otherEtcdError(resource)
}

const otherEtcdError = (resource: ApiResource) =>
  new ResourceError('other-etcd', `${pathOf(resource)} is stored in a different etcd.`)

/** Probes one resource again and again, without being misled when the revision of its etcd overtakes the head. */
export class RepeatedProbe {
  /** The head when the previous probe passed. Null if it failed. */
  #passedAt: bigint | null = null

  /** `known` is the reported failure of the resource. */
  async run(resource: ApiResource, known: FailureCause | undefined, head: Head, context: ReadContext): Promise<void> {
    const passedAt = this.#passedAt
    this.#passedAt = null
    // A failure that lasts then costs no extra read of the head.
    if (known !== undefined) await probeResource(resource, head, context)
    // The last reading can be a minute old, and any revision since then would pass.
    await head.read()
    await probeResource(resource, head, context)
    this.#passedAt = head.latest
    // Two counters can be equal by chance, but they do not advance together.
    if (known?.reason === 'other-etcd' && (passedAt === null || passedAt === head.latest))
      throw otherEtcdError(resource)
  }
}

/**
 * Finds the cause of a failed watch. A watch cache that cannot fill only asks for a retry, but a list reads etcd and
 * names the cause. Returns null if the list succeeds.
 */
export async function diagnose(resource: ApiResource, context: ReadContext): Promise<FailureCause | null> {
  try {
    for await (const _page of listResource(resource, null, context));
    return null
  } catch (error) {
    return causeOf(error)
  }
}

/** Opens and closes a watch. Returns why that fails, or null. */
export async function probeWatch(resource: ApiResource, head: Head, context: ReadContext) {
  const { client, limits } = context
  const query = { watch: 'true', resourceVersion: String(head.latest), timeoutSeconds: '1' }
  try {
    const response = await withDeadline(context, limits.patienceMs, (until) =>
      client.open(pathOf(resource), query, until),
    )
    response.destroy()
    return null
  } catch (error) {
    const cause = causeOf(error)
    // A watch cache starts at the first request for a custom resource, so a single failure of its watch proves nothing.
    return isSpecific(cause) ? cause : diagnose(resource, context)
  }
}
