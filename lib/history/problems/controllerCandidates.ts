import { timeOf } from '../../core/time/instant'
import { dayMs } from '../../core/time/lengths'
import { type Component, expiredLeaseOf } from '../../explain/rules/stoppedComponent'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { writesRecordedFromMs } from '../common/coverage'
import { historyFor } from '../common/historyFor'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import type { CandidateSource, ProblemCandidate, SymptomFinding } from './candidate'

/** What stops while each component has no leader. */
export const controllerEffects = new Map<Component, string>([
  ['kube-controller-manager', 'Workloads are probably not scaled, and failed Nodes are not noticed.'],
  ['kube-scheduler', 'New Pods probably get no Node.'],
])

/** Finds the control plane components whose Lease has expired. */
export const controllerCandidates: CandidateSource = async ({ scope, cluster, point }) => {
  const found = keyPrefixes(kubernetesPrefixesOf(scope, cluster)).flatMap((prefix) =>
    [...controllerEffects].map(async ([name, effect]): Promise<ProblemCandidate | []> => {
      const lease = await expiredLeaseOf(historyFor(scope, cluster, point, prefix), name)
      // A Lease that was abandoned long before the recording can be left from when leader election was turned off.
      if (lease === null || lease.atMs < (writesRecordedFromMs(cluster) ?? 0) - dayMs) return []
      const { key, namespace, revision, expiredMs } = lease
      const summary = `No instance renews its Lease. ${effect}`
      const finding: SymptomFinding = {
        symptom: { type: 'controller', key, kind: 'Lease', namespace, name, summary, since: timeOf(expiredMs) },
        ...{ reason: 'ComponentStopped', revision, point, causes: [], evidence: [], suspects: [] },
      }
      return { id: key, marker: String(revision), examine: async () => finding }
    }),
  )
  return (await Promise.all(found)).flat()
}
