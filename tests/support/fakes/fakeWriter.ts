import type { LeaderChangeInput, MemberStateInput, SampleInput } from '../../../lib/store'

/** An in-memory version of the writer methods that member polling uses. */
export interface FakeWriter {
  readonly changes: LeaderChangeInput[]
  readonly polls: { states: readonly MemberStateInput[]; atMs: number; pausedAfterMs: number }[]
  readonly samples: { atMs: number; samples: readonly SampleInput[] }[]
  newest: { term: bigint; memberId: string; lastSeenMs: number } | null
  /** If set, every write throws this error. */
  refuse: Error | null
  observeMembers(
    cluster: unknown,
    states: readonly MemberStateInput[],
    atMs: number,
    pausedAfterMs: number,
  ): Promise<void>
  recordLeaderChange(cluster: unknown, change: LeaderChangeInput): Promise<void>
  newestLeader(): Promise<{ term: bigint; memberId: string; lastSeenMs: number } | null>
  writeSamples(cluster: unknown, atMs: number, samples: readonly SampleInput[]): Promise<void>
}

export function createFakeWriter(): FakeWriter {
  const writer: FakeWriter = {
    changes: [],
    polls: [],
    samples: [],
    newest: null,
    refuse: null,
    async observeMembers(_, states, atMs, pausedAfterMs) {
      if (writer.refuse) throw writer.refuse
      writer.polls.push({ states, atMs, pausedAfterMs })
    },
    async recordLeaderChange(_, change) {
      if (writer.refuse) throw writer.refuse
      writer.changes.push(change)
    },
    async newestLeader() {
      return writer.newest
    },
    async writeSamples(_, atMs, samples) {
      if (writer.refuse) throw writer.refuse
      writer.samples.push({ atMs, samples })
    },
  }
  return writer
}
