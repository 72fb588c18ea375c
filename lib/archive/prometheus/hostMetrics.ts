import { maxSpanMs } from '../../collector/members/metrics/counterRates'
import { hostMetrics } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { bareHost } from '../../core/outbound/proxyFor'
import { isLoopback } from '../../core/system/loopback'
import type { SampleInput } from '../../store'
import { clusterLabelPattern } from '../metrics/clusterDetector'
import { type InstantQuery, type Labels, literal, type Period, type RemoteSeries, rangeOf, selector } from './client'
import type { PrometheusTarget } from './targets'

/** Finds the node_exporter on a member's host, and reduces its metrics to one series each. */

export interface TimedSamples {
  readonly atMs: number
  readonly samples: readonly SampleInput[]
}

const highest = (values: readonly number[]) => Math.max(...values)
const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length

/** The node_exporter metrics to read. The `_total` metrics count seconds, so their rate is a fraction of time. */
const sources = [
  { metric: hostMetrics.diskBusy, from: 'node_disk_io_time_seconds_total', combine: highest },
  { metric: hostMetrics.cpuPressure, from: 'node_pressure_cpu_waiting_seconds_total', combine: highest },
  { metric: hostMetrics.cpuSteal, from: 'node_cpu_seconds_total', combine: mean },
  { metric: hostMetrics.clockOffset, from: 'node_timex_offset_seconds', combine: mean },
]

function hostOf(address: string): string[] {
  const url = address.includes('://') ? address : `http://${address}`
  return URL.canParse(url) ? [bareHost(new URL(url).hostname)] : []
}

/** Returns the labels of the node_exporter on the member's host. Returns null unless exactly one host matches. */
export async function findHost(query: InstantQuery, target: PrometheusTarget, period: Period): Promise<Labels | null> {
  // Two clusters can use the same private addresses, so exporters with another cluster's label are excluded.
  const sameCluster = Object.fromEntries(
    Object.entries(target.labels).flatMap(([name, value]) =>
      clusterLabelPattern.test(name) ? [[name, [literal(value), '']]] : [],
    ),
  )
  const hosts = [...new Set([target.instance, ...target.clientUrls, ...target.peerUrls].flatMap(hostOf))]
  // Skip the member's loopback URLs, which do not identify its host. The scrape address (index 0) is always kept.
  const usable = hosts.filter((host, index) => index === 0 || !isLoopback(host))
  const criteria = [
    { instance: usable.map((host) => `\\[?${literal(host)}\\]?(:\\d+)?`) },
    { nodename: [target.labels.node ?? target.name, ...usable].map(literal) },
  ]
  for (const criterion of criteria) {
    const promql = `last_over_time(node_uname_info${selector({ ...sameCluster, ...criterion })}${rangeOf(period)})`
    const found = (await query(promql, period.toMs)).map(({ labels }) => labels)
    if (new Set(found.map(({ nodename }) => nodename)).size !== 1) continue
    const [first = {}] = found.sort((a, b) => selector(a).localeCompare(selector(b)))
    const { __name__, domainname, machine, nodename, release, sysname, version, ...labels } = first
    return labels
  }
  return null
}

export function readHostMetrics(query: InstantQuery, host: Labels, period: Period): Promise<RemoteSeries[]> {
  const wanted = selector({ ...host, __name__: sources.map(({ from }) => from), mode: ['steal', ''] })
  return query(wanted + rangeOf(period), period.toMs)
}

export function hostSamplesOf(found: readonly RemoteSeries[], target: PrometheusTarget): TimedSamples[] {
  const labels = { member: target.name, member_id: target.id }
  const samples = sources.flatMap(({ metric, from, combine }) => {
    const series = found.filter((one) => one.labels.__name__ === from)
    const points = series.flatMap((one) => (from.endsWith('_total') ? ratesOf(one) : one.samples))
    return [...groupBy(points, ([atMs]) => atMs)].map(([atMs, own]) => ({
      atMs,
      samples: [{ metric, labels, kind: 'gauge' as const, value: combine(own.map(([, value]) => value)), spanMs: 0 }],
    }))
  })
  return [...groupBy(samples, ({ atMs }) => atMs)]
    .map(([atMs, own]) => ({ atMs, samples: own.flatMap((one) => one.samples) }))
    .sort((a, b) => a.atMs - b.atMs)
}

function ratesOf({ samples }: RemoteSeries): RemoteSeries['samples'] {
  return samples.flatMap(([atMs, value], index) => {
    const [beforeMs, before] = samples[index - 1] ?? [atMs, value]
    const spanMs = atMs - beforeMs
    const isValid = spanMs > 0 && spanMs <= maxSpanMs && value >= before
    return isValid ? [[atMs, Math.min(1, ((value - before) * 1000) / spanMs)] as const] : []
  })
}
