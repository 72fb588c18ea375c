import { healthOfStatus } from '@/lib/kubernetes/kinds/health/builtInHealth'
import type { StoredSample, StoredSeries } from '@/lib/store'
import type { RolloutRow, StatusLane, StepStatus } from '@/lib/store/interfaces/workloads'
import type { LeaderChangeInput, StoreReader } from '@/lib/store/store'
import { clusterRow, emptyRecord, epochRow, type FakeRecord, fakeReader } from '../../support/fakes/fakeReader'

/** An in-memory history to evaluate rules on. It has a sample every 15 s, and times are minutes since `start`. */

export const start = Date.UTC(2026, 0, 5)
export const minute = 60_000
export const gib = 1024 ** 3
export const cluster = { id: 1, name: 'prod' }
const everyMs = 15_000

export const atMinute = (minutes: number) => start + minutes * minute
export const minuteOf = (time: string) => (Date.parse(time) - start) / minute

export const memberLabels = (member: string) => ({ member, member_id: `id-${member}` })

type Value = (minutes: number) => number | null

export class FakeHistory {
  readonly record: FakeRecord = { ...emptyRecord(), clusters: [clusterRow({ epochs: [epochRow({ firstMs: start })] })] }
  readonly series: StoredSeries[] = []
  readonly minutes: number
  /** The time of the last audit event. The changes up to then have an author. */
  lastAuditMs: number | null = null
  readonly #lanes: StatusLane[] = []
  readonly #rollouts: RolloutRow[] = []
  #retentionRun: object | null = null
  readonly #backupChecks: { kind: string; atMs: number; document: object }[] = []

  constructor(minutes = 120) {
    this.minutes = minutes
  }

  gauge(metric: string, labels: Record<string, string>, value: Value): this {
    return this.#add(metric, labels, 'gauge', [], (minutes) => {
      const now = value(minutes)
      return now === null ? null : { value: now, spanMs: 0 }
    })
  }

  /** `perSecond` gives the rate over the 15 seconds before each sample. */
  counter(metric: string, labels: Record<string, string>, perSecond: Value): this {
    return this.#add(metric, labels, 'counter', [], (minutes) => {
      const now = perSecond(minutes)
      return now === null ? null : { value: (now * everyMs) / 1000, spanMs: everyMs }
    })
  }

  /** Each sample has 100 observations, all in the bucket whose index `bucket` returns. */
  histogram(metric: string, labels: Record<string, string>, bounds: readonly number[], bucket: Value): this {
    return this.#add(metric, labels, 'histogram', [...bounds, Number.POSITIVE_INFINITY], (minutes) => {
      const at = bucket(minutes)
      if (at === null) return null
      return { value: 100, spanMs: everyMs, counts: [...bounds, 0].map((_, index) => (index === at ? 100 : 0)) }
    })
  }

  /** Adds the status timeline of one workload or Node. */
  lane(kind: string, name: string, steps: readonly (readonly [minutes: number, status: StepStatus])[]): this {
    const keyId = this.#lanes.length + 1
    const rows = steps.map(([minutes, status], index) => {
      const atMs = atMinute(minutes)
      return {
        atMs,
        sinceMs: atMs,
        revision: BigInt(index + 1),
        status,
        reason: null,
        health: healthOfStatus[status] ?? 'Unknown',
        healthReason: null,
        healthSinceMs: atMs,
      }
    })
    this.#lanes.push({ keyId, kind, namespace: kind === 'Node' ? null : 'shop', name, steps: rows })
    return this
  }

  /** Adds a rollout that failed at this minute to the most recently added timeline. */
  failedRollout(minutes: number): this {
    this.#rollouts.push({
      keyId: this.#lanes.length,
      fromRevision: 1n,
      generation: 2,
      startedMs: atMinute(minutes - 5),
      cause: 'template',
      outcome: 'failed',
      endedRevision: 2n,
      endedMs: atMinute(minutes),
      convergedMs: null,
      replacedAt: [],
      template: null,
      failures: [],
    })
    return this
  }

  leaderChange(minutes: number, change: Partial<LeaderChangeInput> = {}): this {
    const term = BigInt(this.record.leaderChanges.length + 2)
    this.record.leaderChanges.push({
      atMs: atMinute(minutes),
      term,
      fromMemberId: 'id-a',
      fromName: 'a',
      toMemberId: 'id-b',
      toName: 'b',
      leaderlessMs: 1_200,
      planned: false,
      elections: 1,
      revision: null,
      ...change,
    })
    return this
  }

  backupCheck(verdict: 'good' | 'bad', minute: number, more: object = {}): this {
    const [kind, atMs] = [verdict === 'good' ? 'good backup' : 'failed backup', atMinute(minute)]
    const document = { verdict, file: 'a.db', at: new Date(atMs).toISOString(), ...more }
    this.#backupChecks.unshift({ kind, atMs, document })
    return this
  }

  sizeLimit(state: string, minute: number): this {
    const startedAt = new Date(atMinute(minute)).toISOString()
    const totals = { removedChanges: 0, removedKeys: 0, freedBytes: 0 }
    this.#retentionRun = {
      ...totals,
      startedAt,
      endedAt: startedAt,
      problem: 'Too large.',
      sizeLimit: { bytes: 1, state },
    }
    return this
  }

  reader(): StoreReader {
    const base = fakeReader(this.record)
    return {
      ...base,
      retentionState: async () => this.#retentionRun,
      analysisResults: async (cluster, kind, ...rest) =>
        kind.endsWith('backup')
          ? this.#backupChecks.filter((one) => one.kind === kind)
          : base.analysisResults(cluster, kind, ...rest),
      samples: async (_cluster, { metrics, afterMs, toMs }) =>
        this.series.flatMap((one) => {
          const samples = one.samples.filter(({ atMs }) => atMs > afterMs && atMs <= toMs)
          return metrics.includes(one.metric) && samples.length > 0 ? [{ ...one, samples }] : []
        }),
      // One point per sample, at the start of its bucket.
      series: async (_cluster, { metric, labels = {}, fromMs, toMs, stepMs }) =>
        this.series
          .filter(
            (one) =>
              one.metric === metric && Object.entries(labels).every(([name, value]) => one.labels[name] === value),
          )
          .map((one) => ({
            labels: one.labels,
            points: one.samples
              .filter(({ atMs }) => atMs >= fromMs && atMs < toMs)
              .map(({ atMs, value }) => [atMs - (atMs % stepMs), value] as const),
          })),
      lastAuditMs: async () => this.lastAuditMs,
      authorNames: async (_cluster, revisions) =>
        this.record.rows
          .filter(
            ({ revision, atMs }) =>
              atMs <= (this.lastAuditMs ?? 0) && revisions.some((one) => one.revision === revision),
          )
          .map(({ epoch, revision }) => ({
            epoch,
            revision,
            certainty: 'exact',
            candidates: [{ user: 'ada', actingAs: '', agent: '' }],
          })),
      revisionAt: async () => 99n,
      failedRuns: async () => [],
      troubledLanes: async (_cluster, _epoch, role) =>
        this.#lanes.filter(({ kind }) => (kind === 'Node') === (role === 'node')),
      rollouts: async () => this.#rollouts,
      leaderChanges: async (_cluster, fromMs, toMs) =>
        this.record.leaderChanges.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs),
    }
  }

  #add(
    metric: string,
    labels: Record<string, string>,
    kind: StoredSeries['kind'],
    bounds: readonly number[],
    sampleAt: (minutes: number) => Omit<StoredSample, 'atMs'> | null,
  ): this {
    const samples: StoredSample[] = []
    for (let atMs = start; atMs <= atMinute(this.minutes); atMs += everyMs) {
      const sample = sampleAt((atMs - start) / minute)
      if (sample !== null) samples.push({ atMs, ...sample })
    }
    this.series.push({ id: this.series.length + 1, metric, labels, kind, bounds, samples })
    return this
  }
}
