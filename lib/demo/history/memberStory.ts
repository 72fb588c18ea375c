/** What happens to etcd's members in the generated history. Members are identified by their index. */

export interface DemoElection {
  /** When the old leader stopped leading. */
  readonly lostMs: number
  readonly atMs: number
  readonly kind: 'transfer' | 'crash' | 'timeout'
  readonly from: number
  readonly to: number
  readonly term: bigint
}

export interface MemberStory {
  readonly elections: readonly DemoElection[]
  /** The times at which backups were taken from the third member. */
  readonly backupsMs: readonly number[]
  /** `index` is null during an election. */
  leaderAt(atMs: number): { readonly index: number | null; readonly term: bigint }
  isDown(member: number, atMs: number): boolean
  hasSlowDisk(member: number, atMs: number): boolean
}

/**
 * An operator transfers leadership, and later the leader crashes. Then the first member's disk becomes slow, and it
 * loses leadership three times. After the first two losses, an automated job makes it the leader again.
 */
const script = [
  { minutesAgo: 52, kind: 'transfer', to: 1 },
  { minutesAgo: 38, kind: 'crash', to: 0 },
  { minutesAgo: 11.4, kind: 'timeout', to: 2 },
  { minutesAgo: 10.3, kind: 'transfer', to: 0 },
  { minutesAgo: 9.6, kind: 'timeout', to: 1 },
  { minutesAgo: 8.3, kind: 'transfer', to: 0 },
  { minutesAgo: 7.7, kind: 'timeout', to: 2 },
] as const
const slowDisk = { member: 0, fromMinutesAgo: 12.5, toMinutesAgo: 7 }
const leaderlessMs = { transfer: 0, crash: 1_400, timeout: 1_700 }
export const downtimeMs = 25_000

/** The indexes of the successive leaders. When the history ends, the last of them must lead the running cluster. */
export const scriptedLeaders: readonly number[] = script.map(({ to }) => to)

export function memberStory(endMs: number, lastTerm: bigint): MemberStory {
  const ago = (minutes: number) => endMs - Math.round(minutes * 60_000)
  const firstTerm = lastTerm - BigInt(script.length)
  const elections = script.map(({ minutesAgo, kind, to }, i) => ({
    kind,
    to,
    from: script[i - 1]?.to ?? 0,
    term: firstTerm + BigInt(i + 1),
    lostMs: ago(minutesAgo),
    atMs: ago(minutesAgo) + leaderlessMs[kind],
  }))
  return {
    elections,
    backupsMs: [61, 41, 21].map(ago),
    leaderAt(atMs) {
      const last = elections.findLast(({ lostMs }) => lostMs <= atMs)
      if (last === undefined) return { index: 0, term: firstTerm }
      return atMs < last.atMs ? { index: null, term: last.term - 1n } : { index: last.to, term: last.term }
    },
    isDown: (member, atMs) =>
      elections.some(
        ({ kind, from, lostMs }) => kind === 'crash' && from === member && lostMs <= atMs && atMs < lostMs + downtimeMs,
      ),
    hasSlowDisk: (member, atMs) =>
      member === slowDisk.member && ago(slowDisk.fromMinutesAgo) <= atMs && atMs < ago(slowDisk.toMinutesAgo),
  }
}
