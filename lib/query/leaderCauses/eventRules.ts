import { andListText, millisecondsText, percentText, roundedCountText } from './evidenceText'
import { leaderOf, type MemberSignals, type Signals, type Span } from './signals'

/**
 * Causes that follow from what happened to members. `find` returns null without evidence. The texts use durations
 * instead of clock times, because the server does not know the reader's time zone.
 */
interface EventRule {
  readonly kind: string
  /** If true, the rule applies only to planned leader changes. If false, it applies only to the others. */
  readonly planned: boolean
  readonly find: (signals: Signals) => { readonly score: number; readonly evidence: string } | null
}

/** Restarts within this time of a change can belong to one rolling restart. */
export const rollingRestartWindowMs = 10 * 60_000
/** Members that start within this time of each other were started together. */
const togetherMs = 5_000
/** A member's state can be observed this late, because polls are one second apart and one may be in flight. */
const pollSlackMs = 2_500
/** The tolerance for process start times, which come from the member's clock instead of etcdscope's. */
const clockSlackMs = 2_000
/** A leader whose WAL writes take this long looks isolated without a network fault. */
const stalledFsyncS = 0.5

export const eventRules: readonly EventRule[] = [
  {
    kind: 'rolling-restart',
    planned: true,
    find: (signals) => {
      const { change, members } = signals
      if (change.transition !== 'shutdown' || restartOf(signals) === null) return null
      const restarts = restartsNear(signals)
      const tookMs = (restarts.at(-1)?.atMs ?? 0) - (restarts[0]?.atMs ?? 0)
      const isOnceEach = members.every((one) => restarts.filter(({ name }) => name === one.name).length === 1)
      if (!isOnceEach || tookMs < togetherMs) return null
      const names = andListText(restarts.map(({ name }) => name))
      return { score: 0.98, evidence: `${names} restarted one after another within ${durationText(tookMs)}` }
    },
  },
  {
    kind: 'graceful-stop',
    planned: true,
    find: (signals) => {
      const { transition, toName } = signals.change
      if (transition !== 'shutdown') return null
      const evidence = `${nameOf(signals)} transferred leadership to ${toName} while shutting down${restartText(signals)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'planned-move',
    planned: true,
    find: (signals) => {
      const { transition, toName } = signals.change
      if (transition === 'shutdown') return null
      return { score: 1, evidence: `${nameOf(signals)} transferred leadership to ${toName} and became a follower` }
    },
  },
  {
    kind: 'quorum-lost',
    planned: false,
    find: ({ members, lastLedMs, change }) => {
      const times = [lastLedMs, ...members.flatMap(({ down }) => down.map(({ fromMs }) => fromMs))]
      const down = times
        .filter((ms) => ms >= lastLedMs && ms < change.atMs)
        .map((ms) => members.filter((one) => one.down.some((span) => span.fromMs <= ms && ms < span.toMs)))
        .find(({ length }) => length > 0 && length * 2 >= members.length)
      // With one member, what happened to that member is the better explanation.
      if (down === undefined || members.length === 1) return null
      const names = andListText(down.map(({ name }) => name))
      const needed = Math.floor(members.length / 2) + 1
      return {
        score: 0.99,
        evidence: `${names} did not respond. A quorum needs ${needed} of ${members.length} voting members`,
      }
    },
  },
  {
    kind: 'member-removed',
    planned: false,
    find: (signals) => {
      if (!leaderOf(signals)?.wasRemoved || signals.change.transition === 'unobserved') return null
      // A crashed leader can be removed right after the election, so the crash ranks first.
      const score = hasCrashed(signals) ? 0.9 : 0.98
      return { score, evidence: `${nameOf(signals)} was removed from the cluster at the time of the change` }
    },
  },
  {
    kind: 'crash',
    planned: false,
    find: (signals) => {
      if (!hasCrashed(signals)) return null
      const evidence = `${nameOf(signals)} dropped its connections without transferring leadership${restartText(signals)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'shutdown-without-handover',
    planned: false,
    find: (signals) => {
      if (signals.change.transition !== 'stopped') return null
      const evidence = `${nameOf(signals)} began a graceful shutdown but did not transfer leadership${restartText(signals)}`
      return { score: 0.97, evidence }
    },
  },
  {
    kind: 'member-restart',
    planned: false,
    find: (signals) => {
      const { transition } = signals.change
      if (restartOf(signals) === null || transition === 'crash' || transition === 'stopped') return null
      return { score: 0.96, evidence: `The etcd process on ${nameOf(signals)} ended${restartText(signals)}` }
    },
  },
  {
    kind: 'freeze',
    planned: false,
    find: (signals) => {
      if (!wasUnresponsive(signals) || !hasSameProcess(signals)) return null
      const evidence = `${nameOf(signals)} stopped responding and returned without a restart. Its process or host was paused, overloaded or disconnected`
      return { score: 0.95, evidence }
    },
  },
  {
    kind: 'member-down',
    planned: false,
    find: (signals) => {
      if (!wasUnresponsive(signals) || hasCrashed(signals) || hasSameProcess(signals) || restartOf(signals) !== null)
        return null
      const backMs = leaderOf(signals)?.respondedMs ?? null
      const outcome = backMs === null ? 'No recovery was observed' : `It was next seen ${offsetText(backMs, signals)}`
      return { score: 0.9, evidence: `${nameOf(signals)} stopped responding. ${outcome}` }
    },
  },
  {
    kind: 'partition',
    planned: false,
    find: (signals) => {
      const { change, readings } = signals
      if (wasUnresponsive(signals) || restartOf(signals) !== null) return null
      const cut = cutPeers(signals)
      const wasAlone = leaderOf(signals)?.leaderless.some(
        ({ fromMs, toMs }) => fromMs <= change.atMs + pollSlackMs && toMs > change.atMs + pollSlackMs,
      )
      const hasSlowDisk = readings
        .get('walFsync')
        ?.some(({ memberId, before }) => memberId === change.fromMemberId && before >= stalledFsyncS)
      const isIsolated = change.transition === 'isolated' && !hasSlowDisk
      if (!isIsolated && !(wasAlone && cut.length > 0)) return null
      const links = cut.length === 0 ? '' : `. Its connections to ${andListText(cut)} failed`
      const evidence = `${nameOf(signals)} kept responding to etcdscope but did not learn that ${change.toName} had been elected${links}`
      return { score: 0.93, evidence }
    },
  },
  {
    kind: 'member-rejoin',
    planned: false,
    find: (signals) => {
      const { members, change, lastLedMs } = signals
      if (change.elections < 2 || wasUnresponsive(signals) || change.transition === 'isolated') return null
      // Without pre-vote, a disconnected member keeps raising its term and deposes the leader when it returns.
      const rejoined = members.filter(
        ({ memberId, leaderless, lifetimes }) =>
          memberId !== change.fromMemberId &&
          (leaderless.some(({ fromMs, toMs }) => fromMs < lastLedMs && toMs > lastLedMs) ||
            lifetimes.some(({ startMs }) => startMs > lastLedMs - pollSlackMs && startMs < change.atMs)),
      )
      if (rejoined.length === 0) return null
      const names = andListText(rejoined.map(({ name }) => name))
      const evidence = `${names} had restarted or lost contact with the leader, and the term then rose by ${roundedCountText(change.elections)}. Without --pre-vote, a returning member forces an election`
      return { score: 0.85, evidence }
    },
  },
  {
    kind: 'write-burst',
    planned: false,
    find: ({ writes }) => {
      if (writes === null || writes.before < minBurstRate || writes.before < burstTimesUsual * (writes.usual ?? 0)) {
        return null
      }
      const strength = Math.log(writes.before / minBurstRate) / Math.log(decisiveBurstRate / minBurstRate)
      const usual = writes.usual === null ? '' : ` (usually ${roundedCountText(writes.usual)})`
      const top = writes.busiest.map((one) => `${one.label} (${percentText(one.share)})`)
      const where = top.length === 0 ? '' : `, mostly in ${andListText(top)}`
      return {
        score: burstWeight * (0.3 + 0.7 * Math.min(1, strength)),
        evidence: `Writes peaked at ${roundedCountText(writes.before)} changes/s${usual}${where}`,
      }
    },
  },
]

/** Write rates in changes per second. etcd starts to queue at the first on a slow disk, at the second on a fast one. */
export const minBurstRate = 200
const decisiveBurstRate = 10_000
const burstTimesUsual = 3
const burstWeight = 0.6

/** Returns when the old leader restarted, or null. A restart after it had responded again is unrelated. */
function restartOf(signals: Signals): number | null {
  const leader = leaderOf(signals)
  if (leader === null || leader.respondedMs === null) return null
  const { lastLedMs, change } = signals
  if (change.transition === 'isolated') return null
  // Skewed clocks are tolerated only when the process is known to have ended.
  const hasEnded = change.transition !== 'unresponsive' && change.transition !== 'timeout'
  const slackMs = hasEnded ? clockSlackMs : 0
  const latestMs = leader.respondedMs + slackMs
  return (
    leader.lifetimes.findLast(({ startMs }) => startMs >= lastLedMs - slackMs && startMs <= latestMs)?.startMs ?? null
  )
}

/** Whether the old leader kept running: a scrape after the change found the same process as before it. */
function hasSameProcess(signals: Signals): boolean {
  const { lastLedMs, change } = signals
  const lifetimes = leaderOf(signals)?.lifetimes ?? []
  return (
    restartOf(signals) === null && lifetimes.some((life) => life.startMs < lastLedMs && life.lastSeenMs > change.atMs)
  )
}

const hasCrashed = (signals: Signals) => signals.change.transition === 'crash' && !hasSameProcess(signals)

function wasUnresponsive(signals: Signals): boolean {
  const { transition, atMs } = signals.change
  if (transition === 'unresponsive' || transition === 'crash') return true
  if (transition === 'isolated' || transition === 'stopped') return false
  return isDownDuring(leaderOf(signals), { fromMs: signals.lastLedMs, toMs: atMs })
}

function isDownDuring(member: MemberSignals | null, { fromMs, toMs }: Span): boolean {
  return member?.down.some((span) => span.fromMs <= toMs && span.toMs > fromMs) ?? false
}

function restartsNear({ members, change }: Signals): { name: string; atMs: number }[] {
  return members
    .flatMap(({ name, lifetimes }) => lifetimes.slice(1).map(({ startMs: atMs }) => ({ name, atMs })))
    .filter(({ atMs }) => Math.abs(atMs - change.atMs) <= rollingRestartWindowMs)
    .sort((a, b) => a.atMs - b.atMs)
}

/** Peers with unusually many failures on their link to the old leader, in either direction. */
function cutPeers({ change, readings }: Signals): string[] {
  const names = [...(readings.get('disconnects') ?? []), ...(readings.get('sendFailures') ?? [])]
    .filter((one) => one.before > 0 && one.before >= 3 * (one.usual ?? 0))
    .flatMap((one) => {
      if (one.memberId === change.fromMemberId) return one.to === null ? [] : [one.to]
      return one.to === change.fromName ? [one.member] : []
    })
  return [...new Set(names)].sort()
}

const nameOf = ({ change }: Signals) => change.fromName ?? `Member ${change.fromMemberId ?? 'unknown'}`

function restartText(signals: Signals): string {
  const startMs = restartOf(signals)
  return startMs === null ? '' : `. It restarted ${offsetText(startMs, signals)}`
}

function offsetText(ms: number, { change }: Signals): string {
  const afterMs = ms - change.atMs
  if (Math.abs(afterMs) < clockSlackMs) return 'at about the time of the change'
  return `${durationText(Math.abs(afterMs))} ${afterMs > 0 ? 'after the change' : 'before the change was seen'}`
}

function durationText(ms: number): string {
  return ms < 120_000 ? millisecondsText(Math.round(ms / 1000) * 1000) : `${Math.round(ms / 60_000)} min`
}
