import type { Clock } from '../../../core/clock'
import { FailureLog } from '../../../core/failureLog'
import type { Log } from '../../../core/log'
import { metricKind, totalSuffix } from '../../../promql/exposedMetrics'
import { metricsNamedBy } from '../../../promql/namedMetrics'
import type { StoreWriter } from '../../../store'
import { JobWaker } from '../../../store/jobWaker'
import { nullIfStoreFails } from '../../../store/storeFailure'
import type { ScrapedSeries } from './scrape'
import { type WantedMetric, wantedMetric } from './wantedMetrics'

/** The metrics that are collected only because an alert rule reads them. */
export interface NamedMetrics {
  /** The families to parse, and how each is stored. */
  readonly families: ReadonlyMap<string, WantedMetric>
  /** The counters whose totals are stored. */
  readonly totals: ReadonlySet<string>
}

export const noNamedMetrics: NamedMetrics = { families: new Map(), totals: new Set() }

export function namedMetricsOf(rules: readonly unknown[]): NamedMetrics {
  const families = new Map<string, WantedMetric>()
  const totals = new Set<string>()
  for (const name of metricsNamedBy(rules)) {
    const family = name.replace(totalSuffix, '')
    const kind = metricKind(family)
    if (family !== name) totals.add(family)
    if (kind !== undefined && wantedMetric(family) === undefined) families.set(family, { kind })
  }
  return { families, totals }
}

/** Returns a counter's total as a gauge, or nothing if no rule reads it. */
export function namedTotalOf({ metric, labels, value }: ScrapedSeries, { totals }: NamedMetrics): ScrapedSeries[] {
  return totals.has(metric) ? [{ metric: metric + totalSuffix, kind: 'gauge', labels, value }] : []
}

const retryMs = 10_000

/** Returns a getter that never waits for the database. The alert rules are read in the background when they change. */
export function followNamedMetrics(
  writer: Pick<StoreWriter, 'ruleDocuments'>,
  clock: Clock,
  signal: AbortSignal,
  log: Log,
): () => NamedMetrics {
  let named = noNamedMetrics
  let documents = ''
  async function reload(): Promise<void> {
    const rules = await writer.ruleDocuments()
    const text = JSON.stringify(rules)
    if (text !== documents) [named, documents] = [namedMetricsOf(rules), text]
  }
  async function follow(): Promise<void> {
    const waker = new JobWaker('settings', clock, signal)
    const failureLog = new FailureLog(log)
    const attempt = () => waker.runIfAnnounced(reload).catch(nullIfStoreFails)
    // On failure the previous list stays in effect. The scrape's own writes report the database error.
    for (; !signal.aborted; await waker.nextWork(retryMs))
      await failureLog.run('cannot read the metrics that alert rules name', attempt)
  }
  void follow()
  return () => named
}
