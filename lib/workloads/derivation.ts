import { type HealthRule, needsAttention } from '../core/cluster/healthRule'
import { maxBigInt } from '../core/int64'
import type { ObjectFacts } from '../kubernetes/kinds/facts'
import { hasRollouts } from '../kubernetes/kinds/kinds'
import type {
  DerivationGap,
  DerivationResumeState,
  DerivedBatch,
  DerivedRewind,
  InsightRow,
  ObjectRow,
  OwnedRow,
  PodStepRow,
  RolloutRow,
  StoredInsight,
  TrackedInput,
  TrackedRole,
  WorkloadStepRow,
} from '../store'
import { healthChangesOf, stepAt } from '../store/interfaces/workloads'
import type { Checkpoint } from './checkpoint'
import { type CrashLoop, nextCrashLoop } from './crashLoops'
import { gapAffects } from './gaps'
import { flapWindowMs, insightsOf } from './insights'
import { type Entry, type EntryIdentity, WorkloadModel } from './model'
import { OwnerLinks } from './ownerLinks'
import {
  type IdleWorkload,
  rowOf,
  rowWithForecast,
  stateAt,
  stateOfRow,
  type TimedState,
  timeless,
} from './passingTime'
import { readFacts } from './readFacts'
import { type RevisionTime, RolloutTracker } from './rollouts'
import { byStartOfRun, Series } from './series'
import { departuresIn, emptyStep, leavesCurrent, podStepOf, sameInsights, samePodStep, sameStep, stepOf } from './steps'

/**
 * Derives workload rows, such as status transitions, rollouts and insights (detected problems), from the ordered
 * changes of one epoch. It performs no I/O: {@link Derivation.take} returns the rows to store. Invariant: the same
 * changes produce the same state and rows, even if the derivation is stopped and restored between any two revisions.
 */

/** How many recent Job durations are kept, to detect a Job that runs unusually long. */
const maxRuns = 20

export type Derived = Omit<DerivedBatch, keyof DerivedRewind | 'checkpoint' | 'endsProvisional'>

type TrackedIdentity = Pick<TrackedInput, 'keyId' | 'role' | 'kind' | 'group' | 'firstRevision'>

interface Track {
  readonly identity: TrackedIdentity
  last: WorkloadStepRow | null
  /** Null for objects that have no rollouts. */
  readonly rollouts: RolloutTracker | null
  timed: TimedState
  /** The last insight row that was written, and its revision. Time rewrites that row, until a write starts another. */
  insightRow: readonly StoredInsight[]
  insightRevision: bigint
  departures: number[]
  runs: number[]
  succeededMs: number | null
  failedMs: number | null
  crashLoop: CrashLoop | null
}

const noInsights: readonly StoredInsight[] = []

export class Derivation {
  readonly #model = new WorkloadModel()
  readonly #series: Series
  readonly #tracks = new Map<number, Track>()
  readonly #links = new OwnerLinks((row) => this.#out.owned.push(row))
  /** The workloads that time will change. */
  readonly #waiting = new Set<Track>()
  #nextDueMs = Number.POSITIVE_INFINITY
  /** The workloads that time has changed. A step needs a revision, so theirs is stored with the next change. */
  readonly #timed = new Set<Track>()
  /** The workloads that need a new forecast. Most forecasts are outdated within a batch, so `take` computes them. */
  readonly #evaluated = new Set<Track>()
  /** The workloads whose insight row can have a time that is not announced yet. */
  readonly #unannounced = new Set<Track>()
  #out = emptyOutput()

  constructor(
    private readonly healthRules: readonly HealthRule[],
    readonly checkpoint: Checkpoint,
    private readonly fingerprintKey: Uint8Array,
  ) {
    this.#series = new Series(fingerprintKey)
  }

  /** Loads the objects at the starting revision. Call {@link restore} or {@link begin} next. */
  load(objects: readonly ObjectRow[]): void {
    const ignored = new Set<Entry>()
    for (const row of objects) {
      const facts = this.checkpoint.factsOf(row, () => readFacts(row, null, this.healthRules, this.fingerprintKey))
      if (facts !== null) this.#model.put(identityOf(row), facts, ignored)
    }
    this.#model.adopted.clear()
  }

  /** Resumes from the last stored rows. `lost` lists the resources that were not being recorded at that point. */
  restore(saved: DerivationResumeState, gaps: readonly DerivationGap[], lost: readonly string[]): void {
    for (const resource of lost) this.#model.unrecorded.add(resource)
    for (const known of saved.tracked) {
      const entry = this.#model.entries.get(known.keyId)
      const resource = entry?.resource
      const track = this.#createTrack(known, resource === undefined || hasRollouts(resource), known)
      const relevantGaps = gaps.filter((gap) => gapAffects(gap, resource ?? ''))
      // Only status transitions after the last gap in history count towards flapping. Find that gap by its revision,
      // because a gap of a single revision leaves no `unrecorded` transition.
      const continuousFrom = relevantGaps.map(({ toRevision }) => toRevision).reduce(maxBigInt, 0n)
      track.last = known.recent.at(-1) ?? null
      track.insightRow = track.last?.insights ?? noInsights
      // An earlier object of the same name can have left a row.
      track.insightRevision = maxBigInt(known.insightRevision ?? 0n, known.firstRevision)
      if (known.role === 'workload' && track.last !== null)
        this.#setTimed(track, stateOfRow(track.insightRow, Math.max(saved.atMs, track.last.atMs)))
      const continuous = known.recent.filter(({ revision }) => revision >= continuousFrom)
      track.departures = departuresIn(continuous)
      track.crashLoop = continuous.reduce(nextCrashLoop, null)
      if (entry !== undefined && track.last !== null) this.#series.set(entry, track.last)
      track.runs = [...known.runs]
      track.succeededMs = known.succeededMs
      track.failedMs = known.failedMs
      const from = known.open?.fromRevision
      if (from !== undefined && relevantGaps.some((gap) => gap.fromRevision > from)) track.rollouts?.interrupt()
      if (this.#model.unrecorded.has(resource ?? '')) resetAfterGap(track)
    }
    this.#links.restore(saved.owned)
  }

  /**
   * Starts, or restarts after a gap, from the complete state at a revision. This derives rows for every object, so it
   * yields after each one, and the caller can store the rows in batches.
   */
  *begin(saved: DerivationResumeState, at: RevisionTime, lost: readonly string[]): Generator<void> {
    this.restore(saved, [], lost)
    for (const track of this.#tracks.values()) resetAfterGap(track)
    for (const entry of this.#model.entries.values()) {
      this.#links.link(entry, this.#model.isListed(entry), at)
      this.#recordPodStep(entry, null, at)
      this.#resume(entry, at)
      yield
    }
    // End the tracking of objects that were deleted during the gap.
    for (const { identity } of [...this.#tracks.values()]) {
      if (!this.#isTracked(identity)) yield this.#end(identity.keyId, at)
    }
    for (const keyId of this.#links.keyIds()) if (!this.#model.entries.has(keyId)) yield this.#links.unlink(keyId, at)
    for (const entry of [...this.#model.entries.values()].sort(byStartOfRun)) {
      this.#evaluate([entry], at)
      if (this.#tracks.has(entry.keyId)) yield
    }
  }

  /** Reconciles a workload's rollouts after a gap, during which its desired state may have changed. */
  #resume(entry: Entry, at: RevisionTime): void {
    const role = this.#roleOf(entry)
    if (role === null || this.#isLost(entry)) return
    const { rollouts } = this.#trackFor(entry, role, at)
    const { desired } = entry.facts
    const outcome = outcomeOf(entry.facts)
    const { open } = rollouts ?? {}
    const isSame = (open?.template ?? null) !== null && open?.template === desired?.template
    if (open && open.generation !== desired?.generation && !isSame) this.#writeRollouts(rollouts?.end('superseded', at))
    else if (outcome !== null) this.#writeRollouts(rollouts?.end(outcome, at))
    if (desired !== null) this.#writeRollouts(rollouts?.baseline(desired, at))
  }

  /** Applies all changes of one revision. */
  apply(rows: readonly ObjectRow[]): void {
    const [first] = rows
    if (first === undefined) return
    const at = { revision: first.revision, atMs: first.atMs }
    this.advance(at.atMs)
    const touched = new Set<Entry>()
    for (const row of rows) this.#applyChange(row, at, touched)
    for (const { identity, last, timed } of this.#timed) {
      const entry = this.#model.entries.get(identity.keyId)
      if (entry === undefined || last === null) continue
      if (timed.healthChanges.length > 0 || !sameStep(last, stepAt(last, at.atMs))) touched.add(entry)
    }
    this.#timed.clear()
    this.#evaluate(touched, at)
  }

  /** Applies what time has changed by `toMs`, the time of a stored change. Every earlier change must be applied. */
  advance(toMs: number): void {
    if (toMs < this.#nextDueMs) return
    this.#nextDueMs = Number.POSITIVE_INFINITY
    for (const track of this.#waiting) {
      const workload = this.#idle(track)
      const state = workload === null ? timeless : stateAt(workload, track.timed, toMs)
      if (workload !== null && state !== track.timed) {
        track.last = { ...workload.last, insights: rowOf(state) }
        this.#timed.add(track)
        this.#evaluated.add(track)
      }
      this.#setTimed(track, state)
    }
  }

  /**
   * Writes the rows again in which something was due in (fromMs, toMs]. They are unchanged, but their commit makes open
   * pages and caches read them again. Returns the next such time.
   */
  announce(fromMs: number, toMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY
    for (const track of this.#unannounced) {
      const { identity, insightRow: insights, insightRevision: revision } = track
      const timesMs = dueTimesOf(insights).filter((ms) => ms > fromMs)
      if (timesMs.length === 0) this.#unannounced.delete(track)
      if (timesMs.some((ms) => ms <= toMs)) this.#out.insights.push({ keyId: identity.keyId, revision, insights })
      nextMs = Math.min(nextMs, ...timesMs.filter((ms) => ms > toMs))
    }
    return nextMs
  }

  /** Marks all objects as unrecorded until {@link begin} is called. */
  beginGap(at: RevisionTime): void {
    // If revisions are being derived again, stored insights can start later than `at`. `advance` removes those too.
    this.advance(at.atMs)
    for (const [keyId, track] of this.#tracks) {
      if (track.last !== null) this.#close(keyId, 'unrecorded', at, track)
    }
  }

  /** Marks only these resources as unrecorded until {@link endPartialGap} is called. */
  beginPartialGap(resources: readonly string[], at: RevisionTime): void {
    const { unrecorded: lost, entries } = this.#model
    const added = resources.filter((resource) => !lost.has(resource))
    if (added.length === 0) return
    this.advance(at.atMs)
    for (const resource of added) lost.add(resource)
    for (const [keyId, track] of this.#tracks) {
      const entry = entries.get(keyId)
      if (entry === undefined || !added.includes(entry.resource)) continue
      if (track.last !== null) this.#close(keyId, 'unrecorded', at, track)
      resetAfterGap(track)
    }
    this.#evaluate(entries.values(), at)
  }

  /** Resumes these resources, using the last applied version of each object. */
  endPartialGap(resources: readonly string[], at: RevisionTime): void {
    const { unrecorded: lost, entries } = this.#model
    const back = new Set(resources.filter((resource) => lost.delete(resource)))
    if (back.size === 0) return
    this.advance(at.atMs)
    for (const entry of entries.values()) if (back.has(entry.resource)) this.#resume(entry, at)
    this.#evaluate(entries.values(), at)
  }

  /** Returns the rows derived since the last call. */
  take(): Derived {
    for (const track of this.#evaluated) {
      const workload = this.#idle(track)
      if (workload !== null) this.#writeInsights(track, rowWithForecast(workload, track.timed))
      if (track.insightRow.length > 0) this.#unannounced.add(track)
    }
    this.#evaluated.clear()
    const { tracked, steps, insights, podSteps, rollouts, owned } = this.#out
    this.#out = emptyOutput()
    return {
      tracked: [...tracked.values()],
      steps: [...new Map(steps.map((row) => [`${row.keyId} ${row.revision}`, row])).values()],
      insights: [...new Map(insights.map((row) => [`${row.keyId} ${row.revision}`, row])).values()],
      podSteps,
      // If a row was written several times, keep only its last version.
      rollouts: [...new Map(rollouts.map((row) => [`${row.keyId} ${row.fromRevision}`, row])).values()],
      owned: [...new Map(owned.map((row) => [`${row.ownerId} ${row.keyId} ${row.fromRevision}`, row])).values()],
    }
  }

  #applyChange(row: ObjectRow, at: RevisionTime, touched: Set<Entry>): void {
    const before = this.#model.entries.get(row.keyId) ?? null
    const factsBefore = before?.facts ?? null
    const facts = this.checkpoint.factsOf(row, () => readFacts(row, factsBefore, this.healthRules, this.fingerprintKey))
    // A different UID means that the object was re-created, during a gap or within one transaction.
    const replaced = before !== null && facts !== null && factsBefore?.uid !== facts.uid
    if (before !== null && (facts === null || replaced)) this.#remove(before, at, touched)
    if (facts === null) return
    const entry = this.#model.put(identityOf(row), facts, touched)
    this.#links.link(entry, this.#model.isListed(entry), at, factsBefore?.owner?.uid !== facts.owner?.uid)
    for (const moved of this.#model.adopted) this.#links.link(moved, this.#model.isListed(moved), at)
    this.#model.adopted.clear()
    this.#recordPodStep(entry, replaced ? null : factsBefore, at)
    this.#recordRun(entry, replaced ? null : factsBefore, at)
    const role = this.#roleOf(entry)
    if (role === null || this.#isLost(entry)) return
    touched.add(entry)
    const known = this.#tracks.get(entry.keyId)
    const track = this.#trackFor(entry, role, at)
    this.#updateRollout(entry, track, replaced || known === undefined ? null : factsBefore, row.op === 'create', at)
  }

  #remove(entry: Entry, at: RevisionTime, touched: Set<Entry>): void {
    const workload = entry.workload
    this.#series.delete(entry)
    this.#model.remove(entry.keyId, touched)
    if (workload !== null)
      this.#writeRollouts(this.#tracks.get(workload.keyId)?.rollouts?.podDeleted(entry.createRevision, at))
    this.#links.unlink(entry.keyId, at)
    if (this.#tracks.has(entry.keyId)) this.#end(entry.keyId, at)
  }

  #updateRollout(entry: Entry, track: Track, before: ObjectFacts | null, created: boolean, at: RevisionTime): void {
    const { desired, health, generation, observedGeneration } = entry.facts
    const { rollouts } = track
    if (rollouts === null || desired === null || (entry.facts.run !== null && rollouts.open === null)) return
    // Without an observed generation, it is impossible to detect when a custom resource has converged.
    const measurable = !entry.resource.includes('.') || observedGeneration !== null
    if (before === null && !(created && measurable)) this.#writeRollouts(rollouts.baseline(desired, at))
    else if ((before === null || before.generation !== generation) && measurable) {
      this.#writeRollouts(rollouts.begin(before?.desired ?? null, desired, at))
    }
    if (desired.replicaFailure !== null)
      this.#writeRollouts(rollouts.failed({ ...at, keyId: entry.keyId, ...desired.replicaFailure }))
    const outcome = outcomeOf(entry.facts)
    if (outcome === 'failed') {
      const failure = { ...at, keyId: entry.keyId, reason: health.reason ?? 'Failed', message: health.message }
      this.#writeRollouts(rollouts.failed(failure))
    }
    if (outcome !== null) this.#writeRollouts(rollouts.end(outcome, at))
  }

  /** Records a finished Job as one run of its workload. */
  #recordRun(entry: Entry, before: ObjectFacts | null, at: RevisionTime): void {
    const { job } = entry.facts
    if (job === null || job.endedMs === null || job.startedMs === null || before?.job?.endedMs != null) return
    const workload = this.#model.workloadOf(entry)
    if (workload === null) return
    const convergedMs = Math.max(0, job.endedMs - job.startedMs)
    const complete = job.outcome === 'complete'
    this.#writeRollouts([
      {
        keyId: workload.keyId,
        fromRevision: entry.createRevision,
        generation: 0,
        startedMs: job.startedMs,
        cause: 'run',
        outcome: complete ? 'converged' : 'failed',
        endedRevision: at.revision,
        endedMs: job.endedMs,
        convergedMs: complete ? convergedMs : null,
        replacedAt: [],
        template: null,
        failures: [],
      },
    ])
    const track = this.#tracks.get(workload.keyId)
    if (track !== undefined && !complete) track.failedMs = job.endedMs
    if (!complete || track === undefined) return
    track.runs = [...track.runs, convergedMs].slice(-maxRuns)
    track.succeededMs = job.endedMs
  }

  #evaluate(touched: Iterable<Entry>, at: RevisionTime): void {
    for (const entry of [...touched].sort((a, b) => byStartOfRun(a, b) || a.keyId - b.keyId)) {
      if (this.#model.entries.get(entry.keyId) !== entry || this.#isLost(entry)) continue
      const role = this.#roleOf(entry)
      const known = this.#tracks.get(entry.keyId)
      if (role === null) {
        this.#series.delete(entry)
        if (known !== undefined) this.#end(entry.keyId, at)
        continue
      }
      const track = known ?? this.#trackFor(entry, role, at)
      this.#recordPodFailures(entry, track, at)
      this.#recordDeparture(entry, track, at)
      const insights = role === 'workload' ? this.#updateInsights(entry, track, at) : noInsights
      const step = stepOf(entry, role, this.#model, insights, track.last, at, track.succeededMs)
      this.#writeStep(track, role === 'workload' ? this.#withRun(entry, step) : step)
    }
  }

  #writeStep(track: Track, step: WorkloadStepRow): void {
    const { last } = track
    // The end of a period needs a step, even if no write gave it one at its start.
    const endsPeriod =
      last !== null && (healthChangesOf(last.insights).length > 0 || stepAt(last, step.atMs).health !== step.health)
    if (last === null || endsPeriod || !sameStep(last, step)) {
      this.#out.steps.push(step)
      track.crashLoop = nextCrashLoop(track.crashLoop, step)
    }
    track.last = step
  }

  /** Adds the state of a run to its step, and moves the runs that it replaces to the past. */
  #withRun(entry: Entry, step: WorkloadStepRow): WorkloadStepRow {
    const { replaced, ...result } = this.#series.settle(entry, step)
    this.#series.set(entry, result)
    if (result.run === null) return step
    for (const earlier of replaced.sort((a, b) => a.keyId - b.keyId)) {
      this.#series.replace(earlier)
      const track = this.#tracks.get(earlier.keyId)
      const { revision, atMs } = step
      if (track?.last) this.#writeStep(track, { ...track.last, revision, atMs, run: this.#series.runOf(earlier) })
    }
    return { ...step, ...result }
  }

  /** Computes a workload's insights, and writes them at the revision if they have changed. */
  #updateInsights(entry: Entry, track: Track, at: RevisionTime): readonly StoredInsight[] {
    const { departures, timed } = track
    const context = { ...this.#contextOf(track), departures, previous: timed.insights, atMs: at.atMs }
    const { insights, nextMs } = insightsOf(entry, context)
    this.#setInsights(track, insights, nextMs, at)
    if (nextMs !== null || track.insightRow.length > 0) this.#evaluated.add(track)
    return insights
  }

  #setInsights(track: Track, insights: readonly StoredInsight[], nextMs: number | null, at: RevisionTime): void {
    if (track.timed.healthChanges.length > 0 || !sameInsights(track.timed.insights, insights)) {
      // The row that ends here keeps what has happened, and loses its forecast.
      this.#writeInsights(track, rowOf(track.timed))
      track.insightRevision = at.revision
      track.insightRow = insights
      this.#out.insights.push({ keyId: track.identity.keyId, revision: at.revision, insights })
    }
    this.#setTimed(track, { insights, healthChanges: timeless.healthChanges, nextMs })
  }

  #writeInsights(track: Track, insights: readonly StoredInsight[]): void {
    if (sameInsights(track.insightRow, insights)) return
    track.insightRow = insights
    this.#out.insights.push({ keyId: track.identity.keyId, revision: track.insightRevision, insights })
  }

  #setTimed(track: Track, timed: TimedState): void {
    track.timed = timed
    if (timed.nextMs === null) this.#waiting.delete(track)
    else this.#waiting.add(track)
    this.#nextDueMs = Math.min(this.#nextDueMs, timed.nextMs ?? Number.POSITIVE_INFINITY)
  }

  #contextOf({ runs, succeededMs, failedMs, crashLoop }: Track): IdleWorkload['context'] {
    return { model: this.#model, runs, succeededMs, failedMs, crashLoop }
  }

  /** Null if the workload is not being recorded, so that time says nothing about it. */
  #idle(track: Track): IdleWorkload | null {
    const entry = this.#model.entries.get(track.identity.keyId)
    if (entry === undefined || track.last === null || this.#isLost(entry)) return null
    return { entry, last: track.last, context: this.#contextOf(track) }
  }

  #recordPodFailures(entry: Entry, track: Track, at: RevisionTime): void {
    if (track.rollouts?.open == null) return
    for (const [pod, problem] of [...(entry.podProblems ?? [])].sort(([a], [b]) => a.keyId - b.keyId)) {
      // Every Pod starts out not ready, so that is not a failure. Other problems count only once their grace period has
      // ended, except that an unschedulable Pod counts immediately.
      if (problem.kind === 'PodsNotReady' && problem.fromMs !== null) continue
      if (problem.kind === 'PodsGated' || problem.kind === 'PodsTerminating') continue
      if (problem.fromMs !== null && problem.fromMs > at.atMs && problem.kind !== 'PodsUnschedulable') continue
      const failure = { ...at, keyId: pod.keyId, reason: problem.reason, message: problem.detail || null }
      this.#writeRollouts(track.rollouts.failed(failure))
    }
  }

  #recordDeparture(entry: Entry, track: Track, at: RevisionTime): void {
    const { last } = track
    if (last === null) return
    const { status, generation } = entry.facts
    if (generation !== last.generation) track.departures = []
    else if (leavesCurrent(last, status.status)) track.departures.push(at.atMs)
    if (track.departures.length > 0) {
      track.departures = track.departures.filter((departedMs) => departedMs > at.atMs - flapWindowMs)
    }
  }

  #recordPodStep({ keyId, facts }: Entry, before: ObjectFacts | null, at: RevisionTime): void {
    if (facts.pod === null) return
    const step = podStepOf(keyId, facts, at)
    if (before === null || !samePodStep(podStepOf(keyId, before, at), step)) this.#out.podSteps.push(step)
  }

  #isLost({ resource }: Entry): boolean {
    return this.#model.unrecorded.has(resource)
  }

  #roleOf(entry: Entry): TrackedRole | null {
    if (entry.facts.service !== null) return 'service'
    if (entry.facts.nodeReady !== null) return 'node'
    return entry.facts.desired !== null && this.#model.isListed(entry) ? 'workload' : null
  }

  #isTracked({ keyId, role }: TrackedIdentity): boolean {
    const entry = this.#model.entries.get(keyId)
    return entry !== undefined && this.#roleOf(entry) === role
  }

  #trackFor(entry: Entry, role: TrackedRole, at: RevisionTime): Track {
    const known = this.#tracks.get(entry.keyId)
    if (known !== undefined) return known
    const { kind, group } = entry.facts
    const identity = { keyId: entry.keyId, role, kind, group, firstRevision: at.revision }
    this.#out.tracked.set(entry.keyId, { ...identity, endedRevision: null })
    return this.#createTrack(identity, hasRollouts(entry.resource), { templates: [], open: null })
  }

  #createTrack(
    { keyId, role, kind, group, firstRevision }: TrackedIdentity,
    withRollouts: boolean,
    known: { templates: Iterable<number>; open: RolloutRow | null },
  ): Track {
    const rollouts = role === 'workload' && withRollouts ? new RolloutTracker(keyId, known) : null
    const identity = { keyId, role, kind, group, firstRevision }
    const track: Track = {
      identity,
      last: null,
      rollouts,
      timed: timeless,
      insightRow: noInsights,
      insightRevision: firstRevision,
      departures: [],
      runs: [],
      succeededMs: null,
      failedMs: null,
      crashLoop: null,
    }
    this.#tracks.set(keyId, track)
    return track
  }

  #end(keyId: number, at: RevisionTime): void {
    const track = this.#tracks.get(keyId)
    if (track === undefined) return
    this.#tracks.delete(keyId)
    this.#writeRollouts(track.rollouts?.end('deleted', at))
    this.#close(keyId, 'gone', at, track)
    this.#out.tracked.set(keyId, { ...track.identity, endedRevision: at.revision })
  }

  #close(keyId: number, status: 'gone' | 'unrecorded', at: RevisionTime, track: Track): void {
    // A run keeps its result through a gap.
    const { run, healthSinceMs } = (status === 'unrecorded' && track.last) || { run: null, healthSinceMs: 0 }
    this.#out.steps.push({ ...emptyStep(keyId, status, at), ...(run && { run, healthSinceMs }) })
    this.#setInsights(track, noInsights, null, at)
    this.#writeInsights(track, noInsights)
    this.#evaluated.delete(track)
    this.#timed.delete(track)
    this.#unannounced.delete(track)
  }

  #writeRollouts(rows: readonly RolloutRow[] | undefined): void {
    if (rows !== undefined) this.#out.rollouts.push(...rows)
  }
}

/** Returns a rollout's outcome, or null while it runs. Checks health too, because the status can turn Current early. */
function outcomeOf({ status, health: { health, reason }, integers }: ObjectFacts): 'converged' | 'failed' | null {
  // Many operators report Ready=False while they work, so only an explicit failure ends a rollout.
  if (status.status === 'Failed' || (health === 'Degraded' && /fail|error|exceeded|abort/i.test(reason ?? '')))
    return 'failed'
  const isWaiting = needsAttention(health) || (health === 'Suspended' && integers !== null)
  return status.status === 'Current' && !isWaiting ? 'converged' : null
}

/** Clears the state that assumes continuous observation. */
function resetAfterGap(track: Track): void {
  track.rollouts?.interrupt()
  track.departures = []
  track.crashLoop = null
  track.last = null
  track.timed = timeless
}

const dueTimesOf = (insights: readonly StoredInsight[]): number[] => [
  ...insights.flatMap(({ fromMs, untilMs }) => [fromMs ?? 0, untilMs ?? 0]),
  ...healthChangesOf(insights).map(({ atMs }) => atMs),
]

function identityOf({ keyId, resource, namespace, name, createRevision }: ObjectRow): EntryIdentity {
  return { keyId, resource: resource ?? '', namespace: namespace ?? '', name: name ?? '', createRevision }
}

function emptyOutput() {
  return {
    tracked: new Map<number, TrackedInput>(),
    steps: [] as WorkloadStepRow[],
    insights: [] as InsightRow[],
    podSteps: [] as PodStepRow[],
    rollouts: [] as RolloutRow[],
    owned: [] as OwnedRow[],
  }
}
