import { type WantedMetric, wantedMetric } from '../../collector/members/wantedMetrics'
import { type ExposedSeries, LineFault } from './exposedLine'

/** What of a Prometheus is history of an etcd member: which metric, of which target, under which labels. */

export interface ImportedSeries {
  /** The target that was scraped: `instance`, else `endpoint`. */
  readonly target: string
  readonly metric: string
  readonly wanted: WantedMetric
  /** Of a histogram the part that this series is. */
  readonly part: 'value' | 'bucket' | 'sum' | 'count'
  /** Upper bound, of a bucket. */
  readonly bound: number | null
  /** The metric's own labels; those that Prometheus gave the target are left out. */
  readonly labels: Readonly<Record<string, string>>
  /** All labels of the file. */
  readonly from: Readonly<Record<string, string>>
}

/** How the file is to be read, as a person says it. */
export interface Reading {
  /** Only series with these labels. */
  readonly match: Readonly<Record<string, string>>
  /** The member that a page of metrics is of, which does not say it itself. */
  readonly instance: string | null
  /** When it was saved, epoch ms. */
  readonly atMs: number | null
}

export const asItStands: Reading = { match: {}, instance: null, atMs: null }

/** What etcd itself says beside a value, by how the metric begins. Every other label tells of the target or its Prometheus. */
const ownLabels: readonly (readonly [start: string, labels: readonly string[]])[] = [
  ['grpc_', ['grpc_code', 'grpc_method', 'grpc_service', 'grpc_type']],
  ['etcd_network_', ['To', 'From', 'Local', 'Remote']],
  ['etcd_server_apply_duration_seconds', ['op', 'success', 'version']],
  ['etcd_server_client_requests_total', ['client_api_version', 'type']],
  ['etcd_server_feature_enabled', ['name', 'stage']],
  ['etcd_server_id', ['server_id']],
  ['etcd_debugging_server_alarms', ['alarm_type', 'server_id']],
]

function labelsOf(metric: string, labels: Readonly<Record<string, string>>): Record<string, string> {
  const names = ownLabels.find(([start]) => metric.startsWith(start))?.[1] ?? []
  // Where the target has a label of the same name, Prometheus renames the metric's.
  const values = names.map((name) => [name, labels[`exported_${name}`] ?? labels[name]] as const)
  return Object.fromEntries(values.filter((entry): entry is readonly [string, string] => entry[1] !== undefined))
}

const upMetric: WantedMetric = { kind: 'gauge' }
/** Tells which member a target is. */
export const serverIdMetric = 'etcd_server_id'

/** Null for what is no history of a member: other programs' metrics, and etcd's that are not kept. Throws LineFault. */
export function importedSeries({ name, labels }: ExposedSeries, reading: Reading): ImportedSeries | null {
  if (Object.entries(reading.match).some(([label, value]) => labels[label] !== value)) return null
  const { metric, part } = partOf(name)
  const wanted = metric === 'up' ? upMetric : metric === serverIdMetric ? upMetric : wantedMetric(metric)
  if (wanted === undefined || (wanted.kind === 'histogram') !== (part !== 'value')) return null
  const target = labels.instance ?? labels.endpoint ?? reading.instance
  if (target === null || target === '') {
    throw new LineFault(`${name} has no instance or endpoint label to identify the member. Set one with --instance`)
  }
  const bound = part === 'bucket' ? boundOf(name, labels.le) : null
  return { target, metric, wanted, part, bound, labels: labelsOf(metric, labels), from: labels }
}

function partOf(name: string): { metric: string; part: ImportedSeries['part'] } {
  const [, family, suffix] = /^(.*)_(bucket|sum|count)$/.exec(name) ?? []
  if (family === undefined || wantedMetric(family)?.kind !== 'histogram') return { metric: name, part: 'value' }
  return { metric: family, part: suffix === 'bucket' ? 'bucket' : suffix === 'sum' ? 'sum' : 'count' }
}

function boundOf(name: string, text: string | undefined): number {
  if (text === '+Inf' || text === 'Inf') return Number.POSITIVE_INFINITY
  const bound = text === undefined || text === '' ? Number.NaN : Number(text)
  if (Number.isNaN(bound)) throw new LineFault(`${name} has no numeric le label`)
  return bound
}
