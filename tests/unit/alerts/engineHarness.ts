import { onTestFinished } from 'vitest'
import { runAlertEngine } from '@/lib/alerts/engine'
import type { Measured } from '@/lib/alerts/evaluation/measured'
import { TargetLabels } from '@/lib/alerts/evaluation/scrapeTarget'
import type { ClusterView } from '@/lib/alerts/evaluation/view'
import { type AlertRuleInput, alertRuleInput } from '@/lib/contract'
import { type AlertStore, type OperatorWriter, openAlertStore, openOperatorWriter } from '@/lib/store'
import { FakeClock } from '../../support/fakes/fakeClock'
import { type TestDatabase, testDatabase } from '../store/testDatabase'

/** Runs alert engines on a real store. The test controls the clock and the measured values. */
export interface EngineHarness {
  readonly clock: FakeClock
  readonly record: TestDatabase
  readonly store: AlertStore
  readonly operator: OperatorWriter
  /** The result for every `state` input (a computed value) that a rule reads. An Error makes the evaluation throw. */
  measured: readonly Measured[] | Error
  /** The values that a rule gets when it counts changes. */
  changed: readonly Measured[]
  /** How long it takes to read one cluster's data. */
  readMs: number
  /** The clusters whose data cannot be read. */
  readonly broken: Set<string>
  /** The number of evaluations so far, per rule group. */
  readonly evaluations: { events: number; measures: number }
  /** Starts another engine. `end` shuts it down cleanly, and `die` stops it without releasing its lease. */
  start(options?: StartOptions): RunningEngine
  transitions(): Promise<string[]>
}

export interface RunningEngine {
  end(): Promise<void>
  die(): Promise<void>
  readonly logged: string[]
}

interface StartOptions {
  owner?: string
  store?: AlertStore
  builtins?: readonly AlertRuleInput[]
  settingsRules?: readonly AlertRuleInput[]
  clusters?: readonly string[]
}

export const intervalMs = 5_000

export function rule(overrides: Record<string, unknown> = {}): AlertRuleInput {
  return alertRuleInput.parse({
    name: 'Unreachable',
    measure: { kind: 'state', state: 'source-reachable' },
    comparison: '==',
    thresholds: [{ severity: 'critical', value: 0, forMs: 10_000 }],
    annotations: { summary: '{{ labels.member }} of {{ cluster }} says {{ value }}' },
    ...overrides,
  })
}

export async function engineHarness(
  otherClusters: readonly string[] = ['lab'],
  managedClusters: readonly string[] = [],
): Promise<EngineHarness> {
  const clock = new FakeClock()
  const record = await testDatabase(clock)
  const databaseUrl = record.databaseUrl
  const store = await openAlertStore({ databaseUrl, clock })
  const operator = await openOperatorWriter({ databaseUrl, clock })
  onTestFinished(() => store.close())
  onTestFinished(() => operator.close())
  for (const name of otherClusters) await record.writer.ensureCluster(name, 'etcd', false)
  for (const name of managedClusters) await record.writer.ensureCluster(name, 'apiserver', false)
  // Prisma loads in real time, which the fake clock does not wait for.
  await record.reader.alertRules()
  const rows = await record.reader.clusters()
  const reader = { ...record.reader, clusters: async () => rows }
  const harness: EngineHarness = {
    clock,
    record,
    store,
    operator,
    measured: [],
    changed: [],
    readMs: 0,
    broken: new Set(),
    evaluations: { events: 0, measures: 0 },
    start(options = {}) {
      const abort = new AbortController()
      const logged: string[] = []
      const used = options.store ?? store
      let dead = false
      const settings = { clusters: options.clusters ?? ['prod'], rules: options.settingsRules ?? [], intervalMs }
      const running = runAlertEngine({
        reader,
        // A dead engine cannot write anything, including the release of its lease.
        store: new Proxy(used, {
          get: (target, method: keyof AlertStore) =>
            dead ? () => Promise.reject(new Error('dead')) : target[method].bind(target),
        }),
        clock,
        signal: abort.signal,
        owner: options.owner ?? 'one',
        builtins: options.builtins ?? [rule()],
        settings: () => settings,
        openView: (cluster) => viewOf(harness, cluster.name),
        log: (message) => logged.push(message),
      })
      onTestFinished(async () => {
        abort.abort()
        await running.catch(() => {})
      })
      return {
        logged,
        async end() {
          abort.abort()
          await running
        },
        async die() {
          dead = true
          abort.abort()
          await running.catch(() => {})
        },
      }
    },
    async transitions() {
      const all = (await record.reader.alertTransitionsAfter(0, 1_000)).filter(({ kind }) => kind !== 'changes')
      return all.map(({ kind, alert }) => `${kind} ${Object.values(alert.labels).join(' ')}`.trim())
    },
  }
  return harness
}

function viewOf(harness: EngineHarness, cluster: string): ClusterView {
  return {
    setDependencies: () => {},
    async at(nowMs, signal) {
      if (harness.readMs > 0) await harness.clock.sleep(harness.readMs, signal)
      if (harness.broken.has(cluster)) throw new Error(`${cluster} cannot be read`)
      return {
        nowMs,
        target: new TargetLabels({ name: cluster }),
        series: () => [],
        changes: () => {
          harness.evaluations.events++
          return harness.changed
        },
        state: () => {
          harness.evaluations.measures++
          if (harness.measured instanceof Error) throw harness.measured
          return harness.measured
        },
        memo: new Map(),
      }
    },
  }
}
