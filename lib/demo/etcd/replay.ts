import { type Commit, type Keyspace, textOfKey } from '../../simulation'
import { findLeader, withClient } from './leadership'

const scratchKey = Buffer.from('/demo/scratch')
const everyKey = new Uint8Array(1)
/** Longer than the replay, because an expiry would take a revision. The workload revokes these leases later. */
const leaseTtlSeconds = 600

/**
 * Brings an empty etcd to the keyspace's revision, with the same values, revisions, versions and leases. One write at a
 * time would take too long, as each waits for the disk. Only the first and last write of a live key need their exact
 * revision. The others are placeholders that are sent concurrently, and are compacted at the end.
 */
export async function replay(endpoints: readonly string[], keyspace: Keyspace, commits: readonly Commit[]) {
  const live = new Map([...keyspace.range(everyKey, everyKey)].map((version) => [textOfKey(version.key), version]))
  const finalOf = ({ events: [event] }: Commit) => {
    const final = event && live.get(textOfKey(event.key))
    return final?.createRevision === event?.createRevision ? final : undefined
  }
  const lastScratch = commits.findLast((commit) => finalOf(commit) === undefined)
  const { index } = await findLeader(endpoints)
  await withClient(endpoints[index] ?? '', async ({ kv, leaseClient }) => {
    await Promise.all(keyspace.leases().map(({ id }) => leaseClient.leaseGrant({ ID: `${id}`, TTL: leaseTtlSeconds })))
    const placeholders: Promise<unknown>[] = []
    for (const commit of commits) {
      const final = finalOf(commit)
      const key = final ? Buffer.from(final.key) : scratchKey
      if (
        commit !== lastScratch &&
        commit.revision !== final?.modRevision &&
        commit.revision !== final?.createRevision
      ) {
        placeholders.push(kv.put({ key }))
        continue
      }
      await Promise.all(placeholders.splice(0))
      if (final) await kv.put({ key, value: Buffer.from(final.value), lease: `${final.leaseId}` })
      else await kv.deleteRange({ key })
    }
    const { header } = await kv.compact({ revision: `${keyspace.revision}`, physical: true })
    if (BigInt(header.revision) !== keyspace.revision)
      throw new Error(`The demo cluster is at revision ${header.revision} instead of ${keyspace.revision}.`)
  })
}
