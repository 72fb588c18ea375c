import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { labelsOf } from '../../kubernetes/dependencies/paths'
import type { Chain } from '../chain'
import { lastBreakOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { suspectsIn } from '../suspects'
import { policyOrTemplate } from './policy'
import type { PodRejection } from './rejection'

/** Explains a denial by Pod Security admission. The violations in its message show which levels reject the Pod. */

const baselineViolations =
  /"baseline:|host namespaces|hostPath|hostPort|hostProcess|privileged \(|procMount|seLinuxOptions|forbidden (sysctls|AppArmor)|"Unconfined"|must not include .*"(SYS_(?!CHROOT)|NET_(ADMIN|RAW))/
const checkedFields = /securityContext|host[A-Z]|^volumes|\.ports|^(initC|c)ontainers\.[^.]+$/

const labelIn = (object: JsonObject | null | undefined, name: string) =>
  labelsOf(object)[`pod-security.kubernetes.io/${name}`]
/** A missing version means `latest`. */
const minorOf = (object: JsonObject | null | undefined) =>
  Number(/^v1\.(\d+)$/.exec(String(labelIn(object, 'enforce-version')))?.[1] ?? Number.POSITIVE_INFINITY)

export async function podSecurityCause(history: ObjectHistory, rejection: PodRejection): Promise<Chain> {
  const at = rejection.onset.revision
  await history.canSee('namespaces', null)
  const key = history.keyOf('namespaces', null, rejection.workload.namespace ?? '')
  const present = labelIn((await history.at(key, at))?.object, 'enforce')
  // The `enforce` levels that reject the Pod. The current label is one, even if unset: the cluster default applied.
  const rejecting = [present, 'restricted', ...(baselineViolations.test(rejection.message) ? ['baseline'] : [])]
  return policyOrTemplate(history, rejection, {
    start: await lastBreakOf(history, specOf({ key }), at, (object) => rejecting.includes(labelIn(object, 'enforce'))),
    // Only raising the pinned version is suspect, because later versions of the standard add checks.
    edits: async (after) =>
      (await suspectsIn(history, key, after, at, minorOf)).filter(
        ({ before, after }) => minorOf(after?.object) > minorOf(before?.object),
      ),
    reads: ({ path, after }) => checkedFields.test(path.join('.')) || /host[A-Z]/.test(JSON.stringify(after ?? '')),
  })
}
