import { typeOf } from '../../applications/describePlain'
import { isNoisePath } from '../../applications/plainSummary'
import { type Recognized, recognize } from '../../applications/recognize'
import { isKubernetesObject } from '../../core/resourceLabel'
import type { ClusterRow, ValueRow } from '../../store/store'
import { textOfBytes } from '../common/keyBytes'
import { profilesOf } from './profilesOf'

/** The rule for some stored versions of one key. */
export function recognizeVersions(cluster: ClusterRow, versions: readonly (ValueRow | null)[]): Recognized | null {
  const rows = versions.filter((row) => row !== null && row.op !== 'delete').filter((row) => row !== null)
  const [row] = rows
  if (row === undefined || isKubernetesObject(row)) return null
  const values = rows.flatMap(({ value }) => (value === null ? [] : [value]))
  return recognize(profilesOf(cluster), { key: textOfBytes(row.key) ?? '', leaseId: row.leaseId, values })
}

/** Leaves out the fields of a configuration that every save changes. */
export function withoutNoise<Step extends { readonly path: string }>(
  cluster: ClusterRow,
  versions: readonly (ValueRow | null)[],
  steps: Step[],
): Step[] {
  const rule = recognizeVersions(cluster, versions)?.rule
  const noise = rule !== undefined && typeOf(rule) === 'configuration' ? (rule.noise ?? []) : []
  return steps.filter(({ path }) => !isNoisePath(path, noise))
}
