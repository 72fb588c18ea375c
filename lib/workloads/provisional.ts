import type { HealthRule } from '../core/cluster/healthRule'
import type { ChangeInput, ProvisionalWorkload } from '../store'
import { WorkloadModel } from './model'
import { readFacts } from './readFacts'
import type { AssessedRow } from './scripts/scriptedHealth'
import { stepOf } from './steps'

/** Lists workloads from their own status while the first read of a cluster is still running (ADR 0006). */

/** Their status has the desired and the actual counts, so it is useful without their Pods. They are read first. */
export const provisionalResources: readonly string[] = ['deployments', 'statefulsets', 'daemonsets']

/** Keys have no ID before they are stored, and a provisional workload needs none. */
export const provisionalRowsOf = (changes: readonly ChangeInput[]): AssessedRow[] =>
  changes.filter(({ resource }) => provisionalResources.includes(resource ?? '')).map((one) => ({ ...one, keyId: 0 }))

export function provisionalWorkloadOf(row: AssessedRow, rules: readonly HealthRule[]): ProvisionalWorkload {
  const key = Buffer.from(row.key).toString()
  const facts = row.op === 'delete' ? null : readFacts(row, null, rules)
  if (facts?.desired == null) return { key, state: null }
  const [resource, namespace, name] = [row.resource ?? '', row.namespace ?? '', row.name ?? '']
  const model = new WorkloadModel()
  const entry = model.put({ ...row, resource, namespace, name }, facts, new Set())
  const { keyId, revision, atMs, sinceMs, healthSinceMs, insights, ...step } = stepOf(
    entry,
    'workload',
    model,
    [],
    null,
    row,
  )
  return { key, state: { kind: facts.kind, group: facts.group, resource, namespace, name, step } }
}
