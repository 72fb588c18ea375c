import type { SeriesResponse } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import { formatMetric } from '../../format/units'
import { signals } from '../../incidents/timeline/signals'
import { type Html, html } from './html'
import type { Mask } from './maskNames'

/** Draws a line chart as static SVG. Recharts needs a browser, and a report must open without running scripts. */

const [width, height, left, top, bottom] = [880, 150, 76, 8, 130]
const colors = ['#3f5fc4', '#b8740a', '#0b8a73', '#99438a', '#7a5fd6', '#c2512b', '#5d6673']
/** etcd reports round trips only twice a minute, so their samples are joined across empty buckets. */
const roundTripJoinedMs = 75_000

export interface ChartFrame {
  readonly span: TimeSpan
  /** The periods to shade in the chart. */
  readonly incidents: readonly TimeSpan[]
  /** Member names in the order that assigns their colours. */
  readonly members: readonly string[]
  readonly mask: Mask
}

export const utcTime = (ms: number) => new Date(ms).toISOString().slice(0, 19).replace('T', ' ')

/** Returns null if nothing was measured. */
export function svgChart(title: string, response: SeriesResponse, frame: ChartFrame): Html | null {
  const { metric, series, unit, stepMs } = response
  const joinedMs = Math.max(stepMs, metric === signals.roundTrip.metric ? roundTripJoinedMs : 0)
  const values = series.flatMap(({ points }) => points.flatMap(([, value]) => value ?? []))
  if (values.length === 0) return null
  const highest = values.reduce((a, b) => Math.max(a, b), 0) || 1
  const { fromMs, toMs } = frame.span
  const x = (ms: number) =>
    Math.round(left + Math.min(1, Math.max(0, (ms - fromMs) / (toMs - fromMs))) * (width - left))
  const y = (value: number) => (bottom - (value / highest) * (bottom - top)).toFixed(1)
  const lines = series.map(({ labels: { member = 'unknown' }, points }) => {
    let previousMs = Number.NEGATIVE_INFINITY
    const steps = points.flatMap(([ms, value]) => {
      if (value === null) return []
      const isJoined = ms - previousMs <= joinedMs
      previousMs = ms
      return `${isJoined ? 'L' : 'M'}${x(ms)} ${y(value)}${isJoined ? '' : 'h0'}`
    })
    return { member, path: steps.join(''), color: colors[frame.members.indexOf(member) % colors.length] ?? '#5d6673' }
  })
  return html`<figure>
<figcaption><b>${title}</b>${lines.map(({ member, color }) => html` <span><i style="background:${color}"></i>${frame.mask(member)}</span>`)}</figcaption>
<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${title}">
${frame.incidents.map((one) => html`<rect x="${x(one.fromMs)}" y="${top}" width="${Math.max(2, x(one.toMs) - x(one.fromMs))}" height="${bottom - top}"/>`)}
${[0, highest / 2, highest].map((value) => html`<line x1="${left}" x2="${width}" y1="${y(value)}" y2="${y(value)}"/><text x="${left - 6}" y="${y(value)}" dy="4" text-anchor="end">${formatMetric(value, unit)}</text>`)}
${lines.map(({ path, color }) => html`<path d="${path}" stroke="${color}"/>`)}
<text x="${left}" y="${height - 3}">${utcTime(fromMs)}</text><text x="${width}" y="${height - 3}" text-anchor="end">${utcTime(toMs)}</text>
</svg>
</figure>`
}
