import { typeOf } from '../../applications/describePlain'
import { conventions } from '../../applications/profiles/conventions'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { textOfBytes } from '../../core/text/keyBytes'
import { looksRandom } from '../../kubernetes/redact/detect/randomText'
import type { ClusterRow, ValueRow } from '../../store/store'
import { recognizeVersions } from '../applications/withoutNoise'

/** A UUID, a hash, a long number or a Pod's suffix. It is stricter than the rules that fold rows, because it hides one. */
const generatedPart =
  /[\da-f]{8}(-[\da-f]{4}){3}-|(?=[a-f]{0,11}\d)[\da-f]{12}|\d{10}|-[b-df-hj-np-tv-xz24-9]{6,10}-[b-df-hj-np-tv-xz24-9]{5}$/i

/**
 * Whether a leased key is a lock, a session or a member, and not a setting that expires. `isInBoth` says that two
 * environments have this name, which refutes a guess that a program made it up.
 */
export function isSession(cluster: ClusterRow, row: ValueRow, isInBoth: boolean): boolean {
  if (row.leaseId === 0n) return false
  if (isKubernetesObject(row)) return true
  const found = recognizeVersions(cluster, [row])
  if (found !== null) {
    // The conventions take any leased address for an instance of a service.
    const isGuess = found.profile === conventions && found.rule.role === 'instance'
    return typeOf(found.rule) !== 'configuration' && !(isGuess && isInBoth)
  }
  const name = textOfBytes(row.key)?.split('/').findLast(Boolean) ?? ''
  return !isInBoth && (generatedPart.test(name) || looksRandom(name))
}
