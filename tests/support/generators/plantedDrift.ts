import { by, configMap } from '../history/managedObjects'
import type { ReplayedWrite } from '../history/replayedCluster'
import { scriptedWrites } from '../history/scriptedWrites'

/** Adds a hand edit of a managed object to the faults of `plantedFaults`. Each place of free text has its own token. */
export function plantDrift(faults: { startMs: number; writes: ReplayedWrite[] }, tokenAt: (place: string) => string) {
  const script = scriptedWrites(faults.startMs + 11_000)
  const key = '/registry/configmaps/shop/drifted'
  const annotations = { 'argocd.argoproj.io/tracking-id': `${tokenAt('an Application')}:/ConfigMap:shop/drifted` }
  const entry = tokenAt('a drifted key')
  script.create(key, configMap({ annotations }, { [entry]: tokenAt('a managed value') }), by('argocd-controller'))
  script.atMs += 20_000
  script.patch(key, { data: { [entry]: tokenAt('a drifted value') } }, by('kubectl-edit'))
  faults.writes.push(...script.writes)
  faults.writes.sort((a, b) => a.atMs - b.atMs)
}
