import { minuteMs } from '@/lib/core/time/lengths'
import { replayedCluster } from './replayedCluster'
import { scriptedWrites } from './scriptedWrites'

/** Scripts the writes of Helm, Argo CD and Flux. tests/systems/drift.test.ts has the same cases with real programs. */

export const driftStartMs = Date.parse('2027-01-01T00:00:00Z')
export const by = (manager: string | null, user?: string) => ({ manager, user })
export const settingsKey = (namespace = 'shop') => `/registry/configmaps/${namespace}/settings`
export const ofRelease = (namespace = 'shop') => ({
  annotations: { 'meta.helm.sh/release-name': 'till', 'meta.helm.sh/release-namespace': namespace },
})
export const configMap = (metadata: object, data: object = { timeout: '10s', mode: 'live' }) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata,
  data,
})

export function managedScript(startMs: number) {
  const script = scriptedWrites(startMs)
  const versions = new Map<string, number>()
  return Object.assign(script, {
    /** Runs a client-side Helm, whose writes `apply` makes. */
    helm(apply = () => {}, { namespace = 'shop', outcome = 'deployed' } = {}) {
      const version = (versions.get(namespace) ?? 0) + 1
      versions.set(namespace, version)
      const key = `/registry/secrets/${namespace}/sh.helm.release.v1.till.v${version}`
      const secret = { apiVersion: 'v1', kind: 'Secret', type: 'helm.sh/release.v1', data: { release: 'AAAA' } }
      script.create(key, { ...secret, metadata: { labels: { status: 'pending-upgrade' } } }, by('helm'))
      apply()
      script.patch(key, { metadata: { labels: { status: outcome } } }, by('helm'))
      return key
    },
    /** Advances beyond the precision of `managedFields`. */
    wait(ms = minuteMs) {
      script.atMs += ms
    },
  })
}

export type ManagedScript = ReturnType<typeof managedScript>

export function install(script: ManagedScript, namespace = 'shop'): void {
  script.helm(() => script.create(settingsKey(namespace), configMap(ofRelease(namespace)), by('helm')), { namespace })
  script.wait()
}

/** Records `play`, after `prepare` has written what exists before the recording. It does not run the clock. */
export async function scriptedCluster(play, { prepare = (_script) => {}, hasAuditLog = false, ...options } = {}) {
  const script = managedScript(driftStartMs - 60 * minuteMs)
  prepare(script)
  const setup = script.writes.splice(0)
  script.audit.length = 0
  script.atMs = driftStartMs + 1_000
  play(script)
  const audit = hasAuditLog ? script.audit : undefined
  const replay = { setup, startMs: driftStartMs, writes: script.writes, audit, rules: [], withoutProblems: true }
  return { ...(await replayedCluster({ ...replay, ...options })), endMs: script.atMs + minuteMs }
}
