import type { QueryMeta } from '@tanstack/react-query'
import type { EndpointName, StreamTopic } from '@/lib/contract'
import type { RangeParams } from './api'
import { durationMs } from './urlState'

/** When to read an endpoint again. `everyMs` limits the rate of live updates (see live/refresh.ts). */
export interface RefreshPolicy extends QueryMeta {
  /** Defaults to `changes`. The server never announces `recorded` or `access`. */
  readonly topic?: StreamTopic | 'recorded' | 'access'
  /** For data that changes without a live update. */
  readonly pollMs?: number
  /** A sum over a range changes visibly only when the range has moved by a pixel. */
  readonly isSum?: boolean
}

/** Metrics are scraped every five seconds, so refetching more often gives nothing new. */
export const SCRAPE_INTERVAL_MS = 5000

export const MAX_SUM_AGE_MS = 60_000
const PLOT_WIDTH_PX = 900

/** Returns the time in which the range of a request moves by a pixel, but at most `MAX_SUM_AGE_MS`. */
export function pixelMs({ from = '', to = 'now' }: Partial<RangeParams>, nowMs: number): number {
  const msOf = (time: string) =>
    time === 'now'
      ? nowMs
      : time.startsWith('-')
        ? nowMs - (durationMs(time.slice(1)) ?? 0)
        : Number(time) || Date.parse(time)
  return Math.min(MAX_SUM_AGE_MS, (msOf(to) - msOf(from)) / PLOT_WIDTH_PX) || 0
}

const once = { topic: 'recorded' } as const
const polled = (pollMs: number) => ({ ...once, pollMs })
/** Problems are searched every ten seconds, which leaves little time for a page to follow. */
const problemsSoon = { everyMsByTopic: { problems: 2000 } } as const
/** `metrics` is not enough, because incidents also change while no member can be scraped. */
const incident = {
  topic: 'metrics',
  topics: ['members', 'state', 'leader', 'problems'],
  everyMs: 10_000,
  ...problemsSoon,
} as const

/** The more a response costs the server, the longer its interval. */
export const refreshPolicies: Partial<Record<EndpointName, RefreshPolicy>> = {
  clusters: { topic: 'state', topics: ['leader', 'changes'], everyMs: SCRAPE_INTERVAL_MS },
  overview: { topics: ['leader', 'workloads'], everyMs: 5000 },
  summary: {
    topic: 'alerts',
    topics: ['leader', 'workloads', 'state', 'problems'],
    everyMs: 15_000,
    pollMs: 60_000,
    ...problemsSoon,
  },
  about: { topic: 'state' },
  // `members` frames report only state changes. `metrics` updates latency, Raft lag and sizes.
  members: { topic: 'members', topics: ['leader', 'state', 'metrics'], everyMs: SCRAPE_INTERVAL_MS },
  memberStates: { topic: 'members', topics: ['leader', 'metrics'] },
  leaderChanges: { topic: 'leader' },
  // The caveats follow the status document.
  authChanges: { topic: 'members', topics: ['state'], pollMs: 30_000 },
  backups: { topic: 'members' },
  // Each response can cause a survey of the cluster, so only the user or a change of health asks for another one.
  doctor: once,
  restorePreview: polled(60_000),
  recovery: { topic: 'members', topics: ['state', 'leader'], everyMs: 3000, pollMs: 30_000 },
  lostWrites: { everyMs: 30_000 },
  series: { topic: 'metrics' },
  incident,
  incidents: incident,
  triage: { topic: 'alerts', topics: ['members', 'leader', 'problems'], everyMs: 3000 },
  whatChanged: { topic: 'metrics', everyMs: 60_000 },
  operations: { topic: 'metrics', everyMs: 30_000, isSum: true },
  requests: { topic: 'metrics', everyMs: 15_000, isSum: true },
  clients: { topic: 'metrics', everyMs: 15_000, isSum: true },
  workload: { topic: 'workloads', everyMs: 1000 },
  workloads: { topic: 'workloads', everyMs: 10_000 },
  workloadSummary: { topic: 'workloads', everyMs: 10_000 },
  // A lane grows without a change, so it also follows the scrapes.
  workloadLanes: { topic: 'workloads', topics: ['metrics'], everyMs: 10_000 },
  value: { everyMs: 1000 },
  ledger: { everyMs: 2000, isSum: true },
  changeTimes: { everyMs: 2000, isSum: true },
  // An incident and a rollout's end can follow without another change.
  changeOperation: { topics: ['workloads', 'problems'], everyMs: 5000 },
  applications: { everyMs: 3000 },
  releases: { everyMs: 5000 },
  explain: { everyMs: 5000 },
  // The audit event that names the author can arrive 30 seconds after the change.
  author: { everyMs: 10_000 },
  filterValues: { everyMs: 30_000, isSum: true },
  authors: { everyMs: 30_000, isSum: true },
  gitops: { everyMs: 15_000 },
  drift: { everyMs: 5000 },
  effects: { everyMs: 30_000 },
  growth: { everyMs: 30_000, isSum: true },
  fights: { everyMs: 30_000, isSum: true },
  deletions: { everyMs: 30_000 },
  encryption: { everyMs: 300_000 },
  alert: { topic: 'alerts' },
  alerts: { topic: 'alerts' },
  alertCounts: { topic: 'alerts', everyMs: SCRAPE_INTERVAL_MS },
  alertHistory: { topic: 'alerts' },
  alertRules: { topic: 'alerts', everyMs: 1000 },
  silences: { topic: 'alerts' },
  channels: { topic: 'alerts' },
  users: { topic: 'access' },
  tokens: { topic: 'access' },
  operatorLog: { topic: 'access' },
  // The stream has no topic for etcd's log.
  logSources: polled(5000),
  logLines: once,
  logRequests: polled(15_000),
  logStops: polled(15_000),
  leases: polled(15_000),
  retention: polled(20_000),
  redaction: polled(20_000),
  recordCosts: polled(60_000),
  session: once,
  configuration: once,
  metrics: once,
  etcdUsers: once,
  rollback: once,
  searchClusters: once,
  progress: { ...once, pollMs: 1000 },
  previewRetention: once,
  corrections: once,
  previewCorrection: once,
  backtestAlertRule: once,
  checkConnection: once,
}
