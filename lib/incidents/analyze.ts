import type { Operation } from '../contract'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan } from '../core/time/timeSpan'
import { formatCount, formatDuration } from '../format/units'
import type { LeaderChangeInput } from '../store/store'
import type { MassDeletion } from './deletions/deletionTracker'
import { detectors } from './detectors'
import { compactionsOf } from './detectors/compaction'
import { defragmentationsOf } from './detectors/defragmentation'
import { failedStartsOf } from './detectors/failedStart'
import { massExpiriesOf } from './detectors/leaseExpiry'
import { snapshotsOf } from './detectors/snapshotTransfer'
import { storageObservedMs } from './detectors/storageFailure'
import { withDifferences } from './differences'
import { type Fact, factsOf } from './facts/factsOf'
import { type DetectorFinding, findingOf, type Suspicion } from './finding'
import { type Symptom, symptomsOf } from './symptoms'
import { datedChangesOf } from './timeline/datedChanges'
import { linesIn } from './timeline/logLines'
import { outagesOf } from './timeline/outages'
import type { Timeline } from './timeline/timeline'

type TimedOperation = TimeSpan &
  Pick<Operation, 'kind' | 'summary'> & {
    readonly members: readonly string[]
    /** The time to show for a change. See `datedChanges.ts`. */
    readonly knownMs?: number
  }

/** The results of all detectors for a period. The results are small, so they are cached instead of the samples. */
export interface Analysis {
  readonly facts: readonly Fact[]
  readonly findings: readonly DetectorFinding[]
  readonly symptoms: readonly Symptom[]
  /** Errors that etcd has begun to log repeatedly. They say nothing about clients. */
  readonly logSurges: readonly Symptom[]
  readonly operations: readonly TimedOperation[]
  readonly leaderChanges: readonly LeaderChangeInput[]
  /**
   * The periods in which members, or a failure of the API server's storage, were observed.
   * `isProbed` is true if any member was probed with reads.
   */
  readonly observed: readonly (TimeSpan & { readonly members: readonly string[]; readonly isProbed: boolean })[]
  /** The periods within those in which no member was observed, as while etcdscope restarted. */
  readonly pauses: readonly TimeSpan[]
}

/** What is read from the history and from the whole log, and not from the timeline. */
export interface Events {
  readonly logSurges?: readonly Symptom[]
  readonly deletions?: readonly MassDeletion[]
}

const minPauseMs = 10_000

export function analyze(timeline: Timeline, { logSurges = [], deletions = [] }: Events = {}): Analysis {
  const { members, span } = timeline
  const storageMs = storageObservedMs(timeline)
  const toMs = Math.max(
    storageMs ?? span.fromMs,
    ...timeline.histories.map(({ states }) => states.at(-1)?.toMs ?? 0),
    ...timeline.blindness.map(({ toMs }) => toMs),
  )
  const isProbed = members.some((member) => timeline.values('readProbes', member).some((rate) => rate > 0))
  // Equally likely causes keep this order, which must not depend on the names of their members.
  const idsOf = (one: Suspicion) => `${timeline.idsAt(one.members, span.fromMs).sort()}`
  const findings = detectors.flatMap((detector) =>
    detector
      .detect(timeline, deletions)
      .toSorted((a, b) => idsOf(a).localeCompare(idsOf(b), 'en'))
      .map((one) => withDifferences(timeline, findingOf(detector, one))),
  )
  return {
    facts: factsOf(timeline, deletions),
    findings: findings.map((one) => ({ ...one, isOnLeader: one.members.some((name) => hasLed(timeline, name, one)) })),
    symptoms: symptomsOf(timeline),
    logSurges,
    operations: operationsOf(timeline),
    leaderChanges: timeline.leaderChanges,
    observed: members.length === 0 && storageMs === null ? [] : [{ fromMs: span.fromMs, toMs, members, isProbed }],
    pauses: pausesOf(timeline),
  }
}

function pausesOf(timeline: Timeline): TimeSpan[] {
  const states = timeline.members.flatMap((member) => timeline.historyOf(member)?.states ?? [])
  const observed = chained(states, minPauseMs).map(hullOf)
  return observed.slice(1).map(({ fromMs }, index) => ({ fromMs: observed[index]?.toMs ?? fromMs, toMs: fromMs }))
}

/** A fault can cost a member its leadership before the first scrape that shows the fault. */
const hasLed = (timeline: Timeline, member: string, span: TimeSpan) =>
  timeline.historyOf(member)?.states.some((one) => one.state === 'leader' && overlaps(one, span, 10_000)) ||
  // A log without an election shows its leader only by these lines.
  linesIn(timeline, { ...span, members: [member] }, 'late-heartbeat').length > 0

function operationsOf(timeline: Timeline): TimedOperation[] {
  const operation = (
    kind: Operation['kind'],
    { fromMs, toMs, members }: Omit<TimedOperation, 'kind' | 'summary'>,
    summary: string,
  ) => {
    return { kind, fromMs, toMs, members, summary }
  }
  return [
    ...compactionsOf(timeline).map((one) => operation('compaction', one, 'The history was compacted.')),
    ...defragmentationsOf(timeline).map((one) =>
      Number.isNaN(one.tookMs)
        ? operation(
            'defragmentation',
            { ...one, toMs: one.fromMs + one.seenMs },
            `${one.member} began a defragmentation.`,
          )
        : operation(
            'defragmentation',
            one,
            `${one.member} was defragmented${one.tookMs > 0 ? ` in ${formatDuration(one.tookMs)}` : ''}.`,
          ),
    ),
    ...outagesOf(timeline)
      .filter(({ end }) => end === 'restarted')
      .map((one) => {
        const downtime = lengthOf(one) > 0 ? ` It was down for ${formatDuration(lengthOf(one))}.` : ''
        const text =
          failedStartsOf(timeline, one).length > 0
            ? 'started after failed attempts.'
            : `restarted${one.isClean ? ' after a clean shutdown' : ''}.${downtime}`
        return operation('restart', { ...one, fromMs: one.toMs }, `${one.member} ${text}`)
      }),
    ...datedChangesOf(timeline),
    ...snapshotsOf(timeline).map((one) =>
      operation('snapshot', one, `${one.sender} sent a snapshot to ${one.receiver ?? 'a client'}.`),
    ),
    ...massExpiriesOf(timeline).map((one) =>
      operation('lease-expiry', one, `About ${formatCount(one.count)} leases expired.`),
    ),
  ]
}
