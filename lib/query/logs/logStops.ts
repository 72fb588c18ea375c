import type { AnswerOf, InputOf } from '../../contract'
import type { LogStop } from '../../contract/clusters/etcdLog'
import type { LogKind } from '../../contract/clusters/logKinds'
import { listedName } from '../../core/cluster/memberName'
import { parseRange, timeOf } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import { ifAllowed } from '../../history/common/ifAllowed'
import { clusterOf, type Scope } from '../../history/common/scope'
import { isCalled } from '../../members/logOwners'
import type { LogPosition, StoredLogEntry } from '../../store'
import { readsInputs } from '../caveats/readsMembers'
import { logLineOf } from './logLines'

const outcomes: Partial<Record<LogKind, LogStop['outcome']>> = {
  signal: 'signal',
  panic: 'panic',
  fatal: 'fatal',
  'process-exited': 'exited',
}
const lifecycleKinds: readonly LogKind[] = ['starting', 'signal', 'panic', 'fatal', 'process-exited']
const maxStops = 20
const maxEvents = 1_000
const linesPerStop = 15
/** How far before the range to read. If a member starts early in the range, those lines show why it had stopped. */
const lookbackMs = dayMs
/** etcd writes a few lines before it logs that it is starting. */
const preambleMs = 1_000
/** Lines within this time belong to one stop, such as a fatal error, its panic and systemd's note. */
const sameEndMs = 1_000
/** A member can keep responding for this long after a signal, while it hands over leadership. */
const shutdownMs = 30_000

interface Stop {
  readonly member: string
  readonly outcome: LogStop['outcome']
  /** The time of the stop, and the position of its last line. */
  readonly atMs: number
  readonly last: LogPosition
}

const endOf = (atMs: number): LogPosition => ({ atMs, id: Number.MAX_SAFE_INTEGER - 1 })

/** Finds the times at which a member stopped, with the last lines that it wrote. */
export async function logStops(scope: Scope, input: InputOf<'logStops'>): Promise<AnswerOf<'logStops'>> {
  const { reader } = scope
  const cluster = await clusterOf(scope, input.cluster)
  const { fromMs, toMs } = parseRange(input, scope.nowMs)
  await readsInputs(scope, cluster, ['logs'], toMs)
  const query = { fromMs: fromMs - lookbackMs, toMs, member: input.member, order: 'desc' } as const
  const [events, states, sources] = await Promise.all([
    reader.logEntries(cluster, { ...query, kinds: lifecycleKinds, limit: maxEvents }),
    ifAllowed(reader.memberStates(cluster, fromMs, toMs)),
    reader.logSources(cluster),
  ])
  const outages = (states ?? []).flatMap(({ state, memberId: id, name, ...span }) => {
    const [source] = state === 'down' ? sources.filter(({ member }) => isCalled({ id, name }, member)) : []
    // The last lines of a source that several members share can be those of another member.
    const isShared = source?.member === listedName(name, id) && source.member !== name
    return source && !isShared && (input.member ?? source.member) === source.member
      ? { ...span, name: source.member }
      : []
  })
  const logged = loggedStops(events.toReversed())
  const isDuring = (stop: Stop, { name, fromMs, toMs }: (typeof outages)[number]) =>
    stop.member === name && stop.atMs >= fromMs - shutdownMs && stop.atMs <= toMs + shutdownMs
  const unlogged = outages
    .filter((outage) => !logged.some((stop) => isDuring(stop, outage)))
    .map(({ name, fromMs }): Stop => ({ member: name, outcome: 'unresponsive', atMs: fromMs, last: endOf(fromMs) }))
  const stops = [...logged, ...unlogged].filter(({ atMs }) => atMs >= fromMs).sort((a, b) => b.atMs - a.atMs)
  const items = await Promise.all(
    stops.slice(0, maxStops).map(async ({ member, outcome, atMs, last }) => {
      const after = { atMs: last.atMs, id: last.id + 1 }
      const lines = await reader.logEntries(cluster, { ...query, member, after, limit: linesPerStop })
      return { member, outcome, at: timeOf(atMs), lines: lines.reverse().map(logLineOf) }
    }),
  )
  return { items, truncated: stops.length > maxStops || (events.at(maxEvents - 1)?.atMs ?? 0) > fromMs }
}

function loggedStops(events: readonly StoredLogEntry[]): Stop[] {
  const stops: Stop[] = []
  const previousOf = new Map<string, StoredLogEntry>()
  for (const event of events) {
    const { member, kind, atMs } = event
    const previous = previousOf.get(member)
    previousOf.set(member, event)
    const outcome = outcomes[kind]
    if (outcome === undefined) {
      if (previous?.kind === 'starting')
        stops.push({ member, outcome: 'restarted', atMs, last: endOf(atMs - preambleMs) })
    } else if (previous === undefined || previous.kind === 'starting' || atMs - previous.atMs > endWindowMs(previous)) {
      stops.push({ member, outcome, atMs, last: event })
    }
  }
  return stops
}

const endWindowMs = ({ kind }: StoredLogEntry) => (kind === 'signal' ? shutdownMs : sameEndMs)
