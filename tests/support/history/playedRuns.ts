import { builtInRules } from '@/lib/alerts/builtin'
import { replayedCluster } from './replayedCluster'
import { scriptedWrites } from './scriptedWrites'

export const startMs = Date.parse('2027-01-01T00:00:00Z')
export const [minuteMs, hourMs] = [60_000, 3_600_000]
export const server = { manager: 'backup-server' }
export const status = { manager: 'backup-server', subresource: 'status' }

/** Runs a backup as Velero does: it has no owner, and its name ends in the time. Returns its key. */
export function backup(script, phase: string, { schedule = 'daily', tookMs = 20_000 } = {}) {
  const key = `/registry/example.com/backups/ops/${schedule}-${script.time().replace(/\D/g, '')}`
  script.create(key, { apiVersion: 'example.com/v1', kind: 'Backup', spec: {} }, server)
  script.patch(key, { status: { phase: 'InProgress', startTimestamp: script.time() } }, status)
  script.atMs += tookMs
  script.patch(key, { status: { phase, completionTimestamp: script.time() } }, status)
  script.atMs += 5 * minuteMs
  return key
}

const rules = builtInRules.filter(({ name }) => name.startsWith('Workload'))

/** Records what `play` writes, and evaluates the built-in rules for workloads until `forMs` after its end. */
export async function played(
  play,
  { forMs = 30 * minuteMs, setup = (_script) => {}, stepMs = minuteMs, restarts = false } = {},
) {
  const script = scriptedWrites(startMs - 21 * 24 * hourMs)
  const namespace = { apiVersion: 'v1', kind: 'Namespace', spec: {} }
  script.create('/registry/namespaces/ops', namespace, { manager: 'helm' }, false)
  setup(script)
  const before = script.writes.splice(0)
  script.atMs = startMs + 1_000
  play(script)
  const cluster = await replayedCluster({ setup: before, startMs, writes: script.writes, rules })
  for (let atMs = startMs; atMs < script.atMs + forMs; atMs += stepMs) {
    await cluster.runUntil(atMs, stepMs)
    if (restarts) cluster.restart()
  }
  const transitions = (await cluster.transitions()).filter(({ kind }) => kind === 'firing' || kind === 'resolved')
  return { ...cluster, transitions, shape: transitions.map(({ kind, alert }) => `${kind} ${alert.labels.name}`) }
}
