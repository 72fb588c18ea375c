import type { LogKind } from '../../../lib/contract/clusters/logKinds'
import type { Analysis } from '../../../lib/incidents/analyze'
import type { StoredLogEntry } from '../../../lib/store/interfaces/logs'
import { type Evidence, parsedLog } from './faultEvidence'

/** The transformations of the metamorphic tests. Each adds what it did to the name of the evidence. */

export const membersOf = ({ rawLogs }: Evidence) => Object.keys(rawLogs).sort()

export const withoutLines = (evidence: Evidence, what: string, drops: (line: StoredLogEntry) => boolean): Evidence => ({
  ...evidence,
  name: `${evidence.name} without ${what}`,
  lines: evidence.lines.filter((line) => !drops(line)),
})

export const withoutLogs = (evidence: Evidence) => withoutLines(evidence, 'logs', () => true)

export const withoutKinds = (evidence: Evidence, ...kinds: readonly LogKind[]) =>
  withoutLines(evidence, `${kinds.join(' and ')} lines`, ({ kind }) => kinds.includes(kind))

export const withoutMetrics = (evidence: Evidence, what: string, drops: (metric: string) => boolean): Evidence => ({
  ...evidence,
  name: `${evidence.name} without ${what}`,
  series: evidence.series.filter(({ metric }) => !drops(metric)),
})

/** The members run with `--log-level=warn`, and a restart during the fault ends that. */
export function withoutInfoUntilRestart(evidence: Evidence): Evidence {
  const starts = evidence.lines.filter(({ kind, atMs }) => kind === 'starting' && atMs >= evidence.truth.faultFromMs)
  const hasRestarted = ({ member, atMs }: StoredLogEntry) =>
    starts.some((one) => one.member === member && one.atMs <= atMs)
  return withoutLines(evidence, 'info lines until a restart', (line) => line.level === 'info' && !hasRestarted(line))
}

/** What etcd logs about callers that do not belong to the cluster. */
export const noises = {
  'a probe of the peer port': {
    msg: 'rejected connection on peer endpoint',
    'remote-addr': '192.0.2.7:46192',
    'server-name': '',
    error: "tls: client didn't provide a certificate",
  },
  'a caller with a foreign certificate': {
    msg: 'rejected connection on peer endpoint',
    'remote-addr': '192.0.2.7:46194',
    'server-name': '',
    error: 'tls: failed to verify certificate: x509: certificate signed by unknown authority',
  },
  'a health check without a certificate': {
    msg: 'rejected connection on client endpoint',
    'remote-addr': '192.0.2.7:46195',
    'server-name': '',
    error: "tls: client didn't provide a certificate",
  },
  'a scan of the client port': {
    msg: 'rejected connection on client endpoint',
    'remote-addr': '192.0.2.7:46193',
    'server-name': '',
    error: 'tls: first record does not look like a TLS handshake',
  },
  'a peer of another cluster': {
    msg: 'request cluster ID mismatch',
    'remote-peer-server-name': '7bdeefce307a8c3b',
    'remote-peer-server-version': '3.5.30',
    'remote-peer-cluster-id': '1c0e59b90815f510',
  },
}

/** Adds a warning every three seconds to the log of a member that the fault spares, while that member runs. */
export function withNoise(evidence: Evidence, noise: keyof typeof noises, since: 'fromMs' | 'faultFromMs'): Evidence {
  const { truth, states, rawLogs } = evidence
  const member = membersOf(evidence).find((name) => !truth.members.includes(name)) ?? membersOf(evidence)[0]
  const texts = []
  for (let atMs = truth[since]; atMs < truth.toMs; atMs += 3_000) {
    const state = states.find(({ name, fromMs, toMs }) => name === member && fromMs <= atMs && atMs < toMs)?.state
    if ((state ?? 'down') === 'down') continue
    texts.push(JSON.stringify({ level: 'warn', ts: new Date(atMs).toISOString(), ...noises[noise] }))
  }
  const added = parsedLog(member, texts, truth).map((line, at) => ({ ...line, id: 1e9 + at }))
  return {
    ...evidence,
    name: `${evidence.name} with ${noise} ${since === 'fromMs' ? 'all along' : 'since the fault'}`,
    rawLogs: { ...rawLogs, [member]: [rawLogs[member], ...texts].join('\n') },
    lines: [...evidence.lines, ...added].sort((a, b) => a.atMs - b.atMs),
  }
}

/**
 * The samples of two recordings cannot be merged, because their leaders, terms and processes differ. An analysis has
 * only names and times, so it can be moved onto another. `swapped` exchanges two members.
 */
export function moved<T>(analysis: T, byMs: number, swapped?: readonly [string, string]): T {
  const rename = (name: string) => (swapped?.includes(name) ? (name === swapped[0] ? swapped[1] : swapped[0]) : name)
  function move(value: unknown, key: string): unknown {
    // Durations have the same suffix as times, but are far smaller.
    if (typeof value === 'number') return key.endsWith('Ms') && value > 1e12 ? value + byMs : value
    if (typeof value === 'string') return swapped ? value.replace(/\bm\d\b/g, rename) : value
    if (Array.isArray(value)) return value.map((one) => move(one, key))
    if (typeof value !== 'object' || value === null || key === 'detector') return value
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, move(one, name)]))
  }
  return move(analysis, '') as T
}

const mapLists = (analysis: Analysis, map: (list: object[], name: string) => object[]) =>
  Object.fromEntries(Object.entries(analysis).map(([name, list]) => [name, map(list, name)])) as unknown as Analysis

export const joined = (a: Analysis, b: Analysis) =>
  mapLists(a, (list, name) => (name === 'observed' ? list : [...list, ...b[name]]))

/** Returns the part of an analysis that begins in a period. */
export const partOf = (analysis: Analysis, fromMs: number, toMs: number) =>
  mapLists(analysis, (list) =>
    list.filter((one) => (one.fromMs ?? one.atMs) >= fromMs && (one.fromMs ?? one.atMs) < toMs),
  )
