import type { CauseKind, Incident } from '../../../lib/contract'
import { classificationOf } from '../../../lib/contract/clusters/leaderTransition'
import type { TimeSpan } from '../../../lib/core/time/timeSpan'
import type { Action } from './sourceRecording'
import type { Source, Statements } from './sourceReplay'
import type { SourceTruth } from './sourceTruth'

/** Compares what a source stated with the truth. Saying nothing is never false. */

/** A taped scrape is up to one more interval old when it is replayed. In a log, a peer's timeout takes 5 s. */
const resolutionMs = { direct: 1_000, apiserver: 10_000, prometheus: 15_000, logs: 5_000 }
/** Raft waits for up to twice the configured timeout of 1 s. */
const electionTimeoutMs = 2_000

/** The kinds of cause that truly describe an action on a member. */
const trueKinds: Partial<Record<Action['action'], readonly CauseKind[]>> = {
  'power-off': ['member-down', 'member-crash', 'quorum-lost'],
  kill: ['member-down', 'member-crash', 'quorum-lost'],
  stop: ['member-down', 'member-stopped', 'quorum-lost'],
  'cut-off': ['member-down', 'member-isolated', 'quorum-lost'],
  freeze: ['member-down', 'cpu-starvation', 'quorum-lost'],
  isolate: ['member-isolated'],
  slow: ['cpu-starvation'],
  'add-learner': ['membership-change'],
  promote: ['membership-change'],
  remove: ['membership-change'],
}

/** The causes of a leader change have further kinds. Each maps to the actions that it truly describes. */
const trueActions: Readonly<Record<string, readonly Action['action'][]>> = {
  crash: ['power-off', 'kill'],
  'member-restart': ['power-off', 'kill', 'stop'],
  'graceful-stop': ['stop'],
  'planned-move': ['move-leader', 'stop'],
  freeze: ['freeze', 'cut-off'],
  partition: ['isolate', 'cut-off'],
  'member-removed': ['remove'],
}

type Judge = ReturnType<typeof judgeOf>

function judgeOf(truth: SourceTruth, source: Source) {
  const slackMs = resolutionMs[source] + electionTimeoutMs
  return {
    truth,
    source,
    slackMs,
    /** A source can know a member by its name, ID, Pod or metrics address. */
    nameOf: (label: string | null) =>
      truth.members.find(
        ({ name, id, address }) => [name, id, `etcd-${name}`].includes(label ?? '') || label?.startsWith(`${address}:`),
      )?.name ?? `${label}`,
    /** Whether something was true at any time within the slack. */
    isTrueNear: (atMs: number, holds: (atMs: number) => boolean) =>
      [atMs - slackMs, atMs + slackMs, ...truth.edgesMs.filter((ms) => Math.abs(ms - atMs) <= slackMs)].some(holds),
    hasQuorum: (atMs: number) => !truth.withoutQuorum.some(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs),
    /** Times are given in seconds after the first action. */
    timeOf: (atMs: number) => `${Math.round((atMs - (truth.actions[0]?.atMs ?? 0)) / 1_000)} s`,
  }
}

/** Lists the false statements, including those that were corrected later. Each has the time of its first occurrence. */
export function falseStatements(truth: SourceTruth, source: Source, timeline: readonly Statements[]): string[] {
  const judge = judgeOf(truth, source)
  const found = timeline.map((statements) =>
    [falseStates, falseChanges, falsePauses, falseElections, falseSamples, falseIncidents].flatMap((check) => [
      ...check(statements, judge),
    ]),
  )
  return [...new Set(found.flat())].map((text) => {
    const [first, last] = [found.findIndex((one) => one.includes(text)), found.at(-1)]
    return last?.includes(text) ? text : `${text} (said at ${judge.timeOf(timeline[first]?.atMs ?? 0)}, then withdrawn)`
  })
}

function* falseStates({ states }: Statements, { truth, nameOf, isTrueNear, timeOf }: Judge) {
  for (const { memberId, state, fromMs, toMs } of states) {
    const name = nameOf(memberId)
    for (let atMs = Math.max(fromMs, truth.fromMs); atMs <= Math.min(toMs, truth.toMs); atMs += 500) {
      if (isTrueNear(atMs, (ms) => truth.statesAt(name, ms).includes(state))) continue
      yield `${name} is stored as ${state} at ${timeOf(atMs)}, but was ${truth.statesAt(name, atMs)[0] ?? 'no member'}`
      break
    }
  }
}

/** Pairs each stored change with a different real one. A stored change can span several elections. */
function matchChanges({ leaderChanges }: Statements, { truth, nameOf, slackMs }: Judge) {
  const unused = new Set(truth.leaderChanges)
  return leaderChanges
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((change) => {
      const [from, to] = [change.fromMemberId && nameOf(change.fromMemberId), nameOf(change.toMemberId)]
      const near = truth.leaderChanges.filter(
        ({ atMs }) => atMs >= change.atMs - change.leaderlessMs - slackMs && atMs <= change.atMs + slackMs,
      )
      const isFromTrue = from === null || near.some((one) => one.from === from)
      const real = near.find((one) => isFromTrue && one.to === to && unused.delete(one))
      return { ...change, from, to, real, classification: classificationOf(change) }
    })
}

function* falseChanges(statements: Statements, judge: Judge) {
  for (const { from, to, real, atMs, classification } of matchChanges(statements, judge)) {
    const change = `The leader change from ${from} to ${to} at ${judge.timeOf(atMs)}`
    if (real === undefined) yield `${change} did not happen`
    else if (classification === (real.isPlanned ? 'unplanned' : 'planned')) yield `${change} was not ${classification}`
  }
}

/** The time without a leader is stated as an upper bound. Logs alone state none. */
function* falsePauses(statements: Statements, judge: Judge) {
  const { truth, source, timeOf } = judge
  for (const { from, real, atMs, leaderlessMs } of source === 'logs' ? [] : matchChanges(statements, judge)) {
    if (real === undefined || real.isPlanned) continue
    const ledSinceMs = truth.leaderChanges.findLast((one) => one.atMs < real.atMs)?.atMs ?? 0
    const failure = truth.faults.find(
      ({ member, kind, doneMs }) => member === from && kind !== 'slow' && doneMs > ledSinceMs && doneMs < real.atMs,
    )
    const pausedMs = real.atMs - (failure?.doneMs ?? real.atMs)
    // A taped scrape can show the old leader later than it was really seen.
    if (pausedMs > leaderlessMs + (source === 'apiserver' ? resolutionMs.apiserver : 0))
      yield `Writes paused for ${Math.round(pausedMs)} ms before ${timeOf(atMs)}, not for up to ${leaderlessMs} ms`
  }
}

function* falseElections({ elections }: Statements, { truth, nameOf, slackMs, timeOf }: Judge) {
  for (const { at, fromMemberId, causes } of elections) {
    const atMs = Date.parse(at)
    const actions = truth.actions.filter((one) => one.member === nameOf(fromMemberId) && one.atMs <= atMs + slackMs)
    for (const [rank, { kind, confidence, evidence }] of causes.entries()) {
      if (kind === 'unknown' || (rank > 0 && confidence !== 'confirmed')) continue
      const isTrue =
        kind === 'quorum-lost'
          ? truth.withoutQuorum.some(({ fromMs }) => fromMs < atMs)
          : actions.some(
              ({ action }) => trueActions[kind]?.includes(action) ?? trueKinds[action]?.some((one) => one === kind),
            )
      if (!isTrue) yield `Wrong ${confidence} cause ${kind} of the leader change at ${timeOf(atMs)}: ${evidence}`
    }
  }
}

function* falseSamples({ series }: Statements, { truth, isTrueNear, hasQuorum, timeOf }: Judge) {
  const isElecting = (atMs: number) => !truth.members.some(({ name }) => truth.statesAt(name, atMs).includes('leader'))
  for (const { metric, samples } of series) {
    const holds = (value: number, atMs: number) =>
      metric === 'etcdscope_members'
        ? truth.votersAt(atMs).length === value
        : hasQuorum(atMs) === (value === 1) || (value === 0 && isElecting(atMs))
    const wrong = samples.find(({ atMs, value }) => !isTrueNear(atMs, (ms) => holds(value, ms)))
    if (wrong) yield `${metric} is ${wrong.value} at ${timeOf(wrong.atMs)}`
  }
}

function* falseIncidents({ incidents, atMs: nowMs }: Statements, { truth, nameOf, slackMs }: Judge) {
  for (const { from, to, severity, title, causes } of incidents) {
    const [fromMs, toMs] = [Date.parse(from) - slackMs, (to === null ? nowMs : Date.parse(to)) + slackMs]
    const isDuring = (span: TimeSpan) => span.fromMs <= toMs && span.toMs >= fromMs
    if (truth.faults.length === 0 && severity !== 'info') yield `A harmless scenario notifies: ${title}`
    const actions = truth.actions.filter(({ member, atMs, doneMs }) => {
      const fault = truth.faults.find((one) => one.member === member && one.fromMs === atMs)
      return isDuring({ fromMs: atMs, toMs: fault?.healthyMs ?? doneMs })
    })
    const wasLeaderless = (name: string) =>
      truth.withoutQuorum
        .filter(isDuring)
        .some((span) => truth.statesAt(name, (span.fromMs + span.toMs) / 2).includes('no-leader'))
    for (const [rank, { kind, members, confidence, summary, title: cause }] of causes.entries()) {
      const [, needed, size] = /needs (\d+) of (\d+)/.exec(summary)?.map(Number) ?? []
      const sizes = [fromMs, toMs].map((ms) => truth.votersAt(ms).length)
      if (size !== undefined && !(sizes.includes(size) && needed === (size >> 1) + 1))
        yield `A quorum does not need ${needed} of ${size}`
      if (kind === 'quorum-lost' && !truth.withoutQuorum.some(isDuring)) yield 'The quorum was not lost'
      if (kind === 'unknown' || (rank > 0 && confidence !== 'confirmed')) continue
      const culprits = actions.flatMap(({ action, member }) => (trueKinds[action]?.includes(kind) ? [member] : []))
      // A lost quorum can also list the members that it left without a leader, unless it calls them unresponsive.
      const listsSurvivors = kind === 'quorum-lost' && !summary.includes('did not respond')
      const isListed = (name: string) => culprits.includes(name) || (listsSurvivors && wasLeaderless(name))
      if (culprits.length === 0 || !members.map(nameOf).every(isListed))
        yield `Wrong ${confidence} cause ${kind} [${members.map(nameOf)}]: ${cause}`
    }
  }
}

/**
 * Summarizes what a source could tell. `member` means that the first cause of an incident names the member that failed
 * first, and `quorum` that it is the lost quorum. A live source also has the delay. `planned` and `unplanned` are the
 * classes of the leader changes, and `change` is one without a class.
 */
export function findingsOf(truth: SourceTruth, source: Source, timeline: readonly Statements[]): string {
  const judge = judgeOf(truth, source)
  const told = (what: string, sinceMs: number | undefined, names: (cause: Incident['causes'][number]) => boolean) => {
    if (sinceMs === undefined) return []
    const first = timeline.find(
      ({ atMs, incidents }) => atMs > sinceMs && incidents.some(({ causes: [cause] }) => cause && names(cause)),
    )
    if (first === undefined) return []
    return source === 'logs' ? what : `${what} ${Math.round((first.atMs - sinceMs) / 1_000)} s`
  }
  const [fault] = truth.faults
  const namesFault = (names: readonly string[]) =>
    names.includes(fault?.member ?? '') && names.every((name) => truth.faults.some(({ member }) => member === name))
  const classes = timeline.slice(-1).flatMap((last) => matchChanges(last, judge).filter(({ real }) => real))
  return [
    told('member', fault?.fromMs, ({ members }) => namesFault(members.map(judge.nameOf))),
    told('quorum', truth.withoutQuorum[0]?.fromMs, ({ kind }) => kind === 'quorum-lost'),
    [...new Set(classes.map(({ classification }) => (classification === 'unknown' ? 'change' : classification)))],
  ]
    .flat()
    .join(', ')
}
