import { type EtcdLoad, loadMetrics, maxLoadSeries } from '../contract'

interface Measured {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

/** `measure` returns the increases of a counter within the period, or the newest values of a gauge. */
export function loadOf(periodMs: number, measure: (metric: string) => readonly Measured[]): EtcdLoad {
  const largest = (metric: string, divisor: number) =>
    measure(metric)
      .filter(({ value }) => value > 0)
      .sort((a, b) => b.value - a.value)
      .slice(0, maxLoadSeries)
      .map(({ labels, value }) => ({ name: labels.resource ?? labels.flow_schema ?? '', value: value / divisor }))
  const seconds = periodMs / 1000
  return {
    periodMs,
    time: largest(loadMetrics.time, seconds),
    listed: largest(loadMetrics.listed, seconds),
    bytes: largest(loadMetrics.bytes, 1),
    rejected: largest(loadMetrics.rejected, seconds),
  }
}
