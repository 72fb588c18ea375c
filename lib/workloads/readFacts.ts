import type { HealthRule } from '../core/cluster/healthRule'
import { decodeOnce } from '../kubernetes/decode/decodedObjectCache'
import { factsOf, type ObjectFacts } from '../kubernetes/kinds/facts'
import { assessment } from '../kubernetes/kinds/health/assessment'
import { unknown } from '../kubernetes/kinds/objectStatus'
import type { AssessedRow } from './scripts/scriptedHealth'
import { shareFacts } from './shareFacts'

/**
 * Extracts the fields that workload state depends on (the facts) from a stored version. Returns null if the object is
 * irrelevant to workloads. An unreadable version keeps the previous facts, with the status Unknown.
 */
export function readFacts(
  row: AssessedRow,
  before: ObjectFacts | null,
  rules: readonly HealthRule[],
  fingerprintKey?: Uint8Array,
): ObjectFacts | null {
  // If several control planes share one etcd, only the first has workloads. `tenantNames` gives the objects of the
  // other control planes a name with a slash.
  if (row.name?.includes('/')) return null
  const decoded = row.value === null ? null : decodeOnce(row.value)
  if (decoded?.object == null) {
    const why = decoded?.failure ?? 'its value is not stored in a form that can be read'
    const status = unknown('Unreadable', `The object cannot be evaluated: ${why}.`)
    return before && { ...before, health: assessment('Unknown', ['Unreadable']), status }
  }
  const facts = factsOf(row.resource ?? '', decoded.object, row.atMs, before, rules, row.scripted, fingerprintKey)
  return facts && shareFacts(facts)
}
