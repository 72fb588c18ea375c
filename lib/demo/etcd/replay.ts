import { type Commit, type Keyspace, textOfKey } from '../../simulation'
import { findLeader, withClient } from './leadership'

const scratchKey = Buffer.from('/demo/scratch')
const everyKey = new Uint8Array(1)
/** Leases must outlast the replay, because an expiry would add a revision. The workload revokes them later. */
const leaseTtlSeconds = 600

/**
 * Replays the commits into an empty etcd, so that it has the values, revisions, versions and leases of `keyspace`.
 * Sequential writes would take too long, because each waits for the disk. Only the first and last write of each
 * surviving key need an exact revision. The other writes only advance the revision and version counters, so they are
 * sent concurrently with empty values. A final compaction removes them.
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
