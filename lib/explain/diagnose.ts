import { isTerminating } from '../kubernetes/dependencies/paths'
import { type ObjectFinding, problem } from './chain'
import { deletionOf } from './follow'
import type { ObjectHistory } from './objectHistory'
import { healthStepsOf } from './ownership'
import { autoscalerFinding } from './rules/autoscaler'
import { dependencyFinding } from './rules/dependencies'
import { budgetFinding, nodeFinding } from './rules/drain'
import { denialFinding } from './rules/permissions'
import { podFinding } from './rules/pod'
import { releaseFinding } from './rules/release'
import { serviceFinding } from './rules/service'
import { stoppedComponentFinding } from './rules/stoppedComponent'
import { claimFinding, volumeFinding } from './rules/storage'
import { terminatingFinding } from './rules/terminating'
import { webhookFinding } from './rules/webhookFailure'
import { workloadFinding } from './rules/workload'
import type { ObjectVersion } from './version'

type Check = (history: ObjectHistory, version: ObjectVersion, at: bigint) => Promise<ObjectFinding | null>

/** The symptom check of each resource. Other resources are checked for their references and as workloads. */
const checks: Readonly<Record<string, Check>> = {
  horizontalpodautoscalers: autoscalerFinding,
  jobs: workloadFinding,
  mutatingwebhookconfigurations: webhookFinding,
  nodes: nodeFinding,
  persistentvolumeclaims: claimFinding,
  persistentvolumes: volumeFinding,
  poddisruptionbudgets: budgetFinding,
  pods: podFinding,
  replicasets: workloadFinding,
  secrets: releaseFinding,
  serviceaccounts: (history, account, at) => denialFinding(history, account, account.name, at),
  services: serviceFinding,
  validatingwebhookconfigurations: webhookFinding,
}

/** Returns the object's problem at `history.now`, or null if no rule finds one. */
export async function diagnose(history: ObjectHistory, key: string): Promise<ObjectFinding | null> {
  const at = history.now.revision
  const version = await history.at(key, at)
  if (version === null) {
    const since = (await history.rowAt(key, at))?.revision ?? at
    return {
      ...problem({ key }, since, 'Deleted', 'was deleted', () => deletionOf(history, key, at)),
      state: 'deleted',
    }
  }
  if (isTerminating(version.object)) return terminatingFinding(history, version, at)
  const check = checks[version.resource]
  if (check !== undefined) return check(history, version, at)
  const isTracked = async () => (await healthStepsOf(history, version, at)).length > 0
  return (
    (await stoppedComponentFinding(history, version, at)) ??
    (await dependencyFinding(history, version, at)) ??
    ((await isTracked()) ? workloadFinding(history, version, at) : null)
  )
}
