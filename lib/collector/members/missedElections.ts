import type { Clock } from '../../core/clock'
import { asShown } from '../../core/cluster/memberName'
import type { FailureLog } from '../../core/failureLog'
import { dayMs, minuteMs } from '../../core/time/lengths'
import { every } from '../../core/time/scheduler'
import { electionKinds, loggedChanges } from '../../members/loggedChanges'
import { missedChanges } from '../../members/missedChanges'
import type { AsyncReader, ClusterRef, StoreWriter } from '../../store'
import { withLines } from '../logs/readLines'
import type { MemberWatch } from './memberWatch'

interface Context {
  readonly cluster: ClusterRef
  readonly reader: Pick<AsyncReader, 'logEntries' | 'leaderChanges' | 'cluster'>
  readonly writer: Pick<StoreWriter, 'recordLeaderChange'>
  readonly members: Pick<MemberWatch, 'view'>
  readonly failureLog: FailureLog
  readonly clock: Clock
  readonly signal: AbortSignal
}

const checkEveryMs = 10_000
/** Most checks read only as far back as the built-in rules count. */
const recentMs = 20 * minuteMs
const wholeDayEveryMs = 5 * minuteMs

/**
 * Stores the elections that only the log shows, until the signal aborts. It compares stored rows, so it does not matter
 * when the log arrives, or whether etcdscope has restarted.
 */
export function followMissedElections(context: Context): Promise<void> {
  const { cluster, reader, writer, members, failureLog, clock, signal } = context
  let wholeDayMs = Number.NEGATIVE_INFINITY
  let foundTerms: ReadonlySet<bigint> = new Set()

  async function findMissed() {
    const listed = asShown(members.view()?.members ?? []).map(({ id, name }) => ({ name, ids: [id], scrapes: [] }))
    if (listed.length === 0) return []
    const toMs = Math.round(clock.nowMs())
    const readsWholeDay = foundTerms.size > 0 || Math.abs(toMs - wholeDayMs) >= wholeDayEveryMs
    if (readsWholeDay) wholeDayMs = toMs
    const span = { fromMs: toMs - (readsWholeDay ? dayMs : recentMs), toMs }
    const read = await withLines(listed, reader, cluster, span, electionKinds)
    if (read.members.every(({ lines }) => lines.length === 0)) return []
    // A restore uses terms again, and elections from before the recording must not alert.
    const startedMs = (await reader.cluster(cluster.name))?.epochs.at(-1)?.startedMs ?? toMs
    const logged = loggedChanges(
      read.members.map((one) => ({ ...one, lines: one.lines.filter(({ atMs }) => atMs >= startedMs) })),
    )
    return missedChanges(logged, await reader.leaderChanges(cluster, Math.max(startedMs, toMs - 2 * dayMs), toMs))
  }

  async function check(): Promise<void> {
    const missed = await findMissed()
    // A change must be found twice. That leaves time for the polls, which know more, and for the other members' logs.
    const due = missed.filter(({ change }) => foundTerms.has(change.term))
    foundTerms = new Set(missed.filter((one) => !due.includes(one)).map(({ change }) => change.term))
    await Promise.all(due.map(({ change, replacedMs }) => writer.recordLeaderChange(cluster, change, replacedMs)))
  }

  return every(clock, checkEveryMs, signal, () => failureLog.run('failed to store missed elections', check))
}
