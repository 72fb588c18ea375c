import { hexOfId } from '@/lib/core/int64'
import type { Commit, Keyspace, Member, SimulatedElection, SimulatedEtcd } from '@/lib/simulation'
import type { EtcdctlEvent } from '../../support/etcd/etcdOracle'

/** What really happened in the cluster, including compacted events. Each restore starts a new incarnation. */
export interface Incarnation {
  readonly clusterId: string
  /** All events in order. After a restore, they include the events in the backup, with their original revisions. */
  readonly events: EtcdctlEvent[]
  readonly compactions: bigint[]
  /** When each revision was written. Revisions that the recorder cannot date correctly are omitted. */
  readonly times: Map<bigint, number>
}

/** A wall-clock interval in which a member did not respond to the recorder in time. */
interface Outage {
  readonly memberId: string
  readonly fromMs: number
  toMs: number
  /** True if only this member was down. The recorder must then detect the outage. */
  readonly mustBeDetected: boolean
}

export class GroundTruth {
  readonly incarnations: Incarnation[] = []
  readonly outages: Outage[] = []
  readonly #etcd: SimulatedEtcd
  #seen = 0n
  #areTimesInDoubt = false

  constructor(etcd: SimulatedEtcd) {
    this.#etcd = etcd
    this.begin(null)
    for (const member of etcd.cluster.members) this.#listen(member)
  }

  get incarnation(): Incarnation {
    const incarnation = this.incarnations.at(-1)
    if (incarnation === undefined) throw new Error('the witness has not begun')
    return incarnation
  }

  /** The newest revision of the current incarnation. */
  get head(): bigint {
    return this.#seen
  }

  /** All leader changes, whether or not they were observed. */
  get elections(): readonly SimulatedElection[] {
    return this.#etcd.cluster.elections
  }

  /** Starts an outage of the member. The returned function ends it. */
  down(member: Member, mustBeDetected = false): () => void {
    const memberId = hexOfId(member.id)
    const outage = { memberId, fromMs: Date.now(), toMs: Number.POSITIVE_INFINITY, mustBeDetected }
    this.outages.push(outage)
    return () => {
      outage.toMs = Date.now()
    }
  }

  /**
   * Excludes writes from the timestamp check until the returned function is called. Faults that make the recorder's
   * timestamps inaccurate use this.
   */
  timesInDoubt(): () => void {
    this.#areTimesInDoubt = true
    // The times of the last second are dropped too, because the recorder may see those writes during the fault.
    const { times } = this.incarnation
    for (const [revision, atMs] of times) if (Date.now() - atMs < 1_000) times.delete(revision)
    return () => {
      this.#areTimesInDoubt = false
    }
  }

  /** Starts a new incarnation. After a restore, `backup` is the restored keyspace. Otherwise it is null. */
  begin(backup: Keyspace | null): void {
    const before = this.incarnations.at(-1)
    this.#seen = backup?.revision ?? 1n
    this.incarnations.push({
      clusterId: hexOfId(this.#etcd.cluster.id),
      events: before?.events.filter(({ revision }) => revision <= this.#seen) ?? [],
      times: new Map(),
      compactions: before?.compactions.filter((revision) => revision <= (backup?.compactRevision ?? 0n)) ?? [],
    })
  }

  #listen(member: Member): void {
    const previousListener = member.onCommit
    member.onCommit = (commit) => {
      if (commit.revision > this.#seen) {
        this.#seen = commit.revision
        this.incarnation.events.push(...eventsOf(commit))
        if (!this.#areTimesInDoubt) this.incarnation.times.set(commit.revision, Date.now())
      }
      previousListener(commit)
    }
  }
}

/** If a transaction deletes a key and puts it again, only the put counts, because the delete was never visible. */
function eventsOf({ revision, events }: Commit): EtcdctlEvent[] {
  const lastByKey = new Map(events.map((event) => [Buffer.from(event.key).toString('base64'), event]))
  const changes = events.filter((event) => lastByKey.get(Buffer.from(event.key).toString('base64')) === event)
  return changes.map(({ type, key, value, createRevision, version, leaseId }, ordinal) => {
    const text = { key: Buffer.from(key).toString('base64'), value: Buffer.from(value).toString('base64') }
    return { revision, ordinal, type, ...text, createRevision, version, leaseId }
  })
}
