import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isGone, labelsOf, objectIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { amountOf, podSpecOf, replicasOf } from '../../kubernetes/dependencies/podSpec'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { type Chain, firstRooted, leadingTo, noCause, type ObjectFinding, problem, stateOf, unproven } from '../chain'
import { deletionOf, isByPerson, originOf } from '../follow'
import { workedAt } from '../inference/exposure'
import { lastBreak, lastBreakOf, onsetOf, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { podsOf, templateSourceOf, workloadOf, workloadResources } from '../ownership'
import { soleCause, suspecting, suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'

/** Explains a claim that is not bound, and a volume that lost its claim. */

/** A claim without a phase is Pending. The API server adds that default on reads, and does not store it. */
const phaseOf = (object: JsonObject) => textIn(object, 'status.phase') || (object.kind === undefined ? '' : 'Pending')
const defaultAnnotations = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
]
const isDefault = (storageClass: JsonObject) =>
  defaultAnnotations.some((name) => objectIn(storageClass, 'metadata.annotations')[name] === 'true')

export async function claimFinding(
  history: ObjectHistory,
  claim: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const phase = phaseOf(claim.object)
  if (phase !== 'Lost' && phase !== 'Pending') return null
  const volume = textIn(claim.object, 'spec.volumeName')
  const className = textIn(claim.object, 'spec.storageClassName')
  const storageClass = className === '' ? null : await history.get('storageclasses', null, className, at)
  const [warning] = (await history.events(claim, history.now.revision)).filter(
    ({ object }) => object.type === 'Warning',
  )
  const isSelected = objectIn(claim.object, 'metadata.annotations')['volume.kubernetes.io/selected-node'] !== undefined
  // With WaitForFirstConsumer, a claim is meant to stay pending until a Pod that uses it is scheduled.
  const isWaiting = storageClass?.object.volumeBindingMode === 'WaitForFirstConsumer' && !isSelected
  if (phase === 'Pending' && isWaiting) return null
  const { revision: since } = await onsetOf(history, claim, (object) => phaseOf(object) === phase)
  const volumeLoss = async () =>
    volume === '' ? noCause : deletionOf(history, history.keyOf('persistentvolumes', null, volume), since)
  if (phase === 'Lost') return problem(claim, since, 'ClaimLost', `has lost its volume ${volume}`, volumeLoss)
  const summary = `is not bound${warning === undefined ? '' : `: ${textIn(warning.object, 'message')}`}`
  return problem(claim, since, 'ClaimPending', summary, () =>
    firstRooted(
      volumeLoss,
      () => matchCause(history, claim, storageClass, since),
      () => classCause(history, claim, since),
      async () => {
        const creation = await lastBreakOf(history, specOf(claim), since, (object) => object !== null)
        const isByUser = creation !== null && (await isByPerson(history, creation))
        return isByUser
          ? unproven(suspecting([creation], [3, 'It created the claim, which was never bound.']))
          : noCause
      },
    ),
  )
}

/** Whether the volume controller can bind the claim to the volume. */
function satisfies(volume: JsonObject, claim: JsonObject): boolean {
  const isEqual = (path: string) => textIn(volume, path) === textIn(claim, path)
  return (
    !isGone(volume) &&
    ['spec.storageClassName', 'spec.volumeMode'].every(isEqual) &&
    ['', textIn(volume, 'metadata.name')].includes(textIn(claim, 'spec.volumeName')) &&
    ['namespace', 'name', 'uid'].every((field) =>
      ['', textIn(claim, `metadata.${field}`)].includes(textIn(volume, `spec.claimRef.${field}`)),
    ) &&
    textsIn(claim, 'spec.accessModes').every((mode) => textsIn(volume, 'spec.accessModes').includes(mode)) &&
    amountOf(textIn(volume, 'spec.capacity.storage')) >= amountOf(textIn(claim, 'spec.resources.requests.storage')) &&
    matchesSelector(objectIn(claim, 'spec.selector'), labelsOf(volume))
  )
}

/** Explains a claim without a provisioner: the last matching volume was edited or deleted. */
async function matchCause(
  history: ObjectHistory,
  claim: ObjectVersion,
  storageClass: ObjectVersion | null,
  at: bigint,
): Promise<Chain> {
  const isStatic =
    storageClass === null
      ? objectIn(claim.object, 'spec').storageClassName !== undefined
      : storageClass.object.provisioner === 'kubernetes.io/no-provisioner'
  if (!isStatic || !(await history.canSee('persistentvolumes', null))) return noCause
  const prefix = history.keyOf('persistentvolumes', null)
  const change = await lastBreak(
    history,
    [specsUnder(prefix)],
    at,
    ({ under }) => !under(prefix).some((one) => satisfies(one, claim.object)),
  )
  // A volume that was bound to another claim was used as intended.
  if (change === null || textIn(change.after?.object, 'spec.claimRef.uid') !== '') return noCause
  return leadingTo(
    await originOf(history, change),
    stateOf(claim, at, 'matches no volume in access mode, size, class and selector'),
  )
}

const claimsOf = (object: JsonObject | null) => textsIn(podSpecOf(object), 'volumes.persistentVolumeClaim.claimName')

/** Finds the change after which several Pods need a claim that only one Node or Pod can use. */
export async function sharedClaimCause(history: ObjectHistory, pod: ObjectVersion): Promise<Chain> {
  const prefixes = workloadResources.map((one) => history.keyOf(one, pod.namespace))
  const changes = claimsOf(pod.object).map((name) => {
    const key = history.keyOf('persistentvolumeclaims', pod.namespace, name)
    return lastBreak(history, [specOf({ key }), ...prefixes.map(specsUnder)], pod.revision, ({ get, under }) => {
      const users = prefixes.flatMap(under).filter((one) => claimsOf(one).includes(name))
      const isExclusive =
        get(key) !== null && !textsIn(get(key), 'spec.accessModes').some((mode) => mode.endsWith('Many'))
      return isExclusive && users.reduce((sum, one) => sum + replicasOf(one), 0) > 1
    })
  })
  return soleCause(history, await Promise.all(changes))
}

/** Suspects the changes to a Pod's volumes since a Pod of its workload last started. */
export async function volumeSuspects(history: ObjectHistory, pod: ObjectVersion): Promise<Chain> {
  const at = pod.revision
  const template = await templateSourceOf(history, pod)
  const after = (await podsOf(history, await workloadOf(history, pod, at), 0n, at)).findLast(workedAt)?.created ?? 0n
  const changes = await suspectsIn(history, template.key, after, template.until, (one) => podSpecOf(one).volumes)
  for (const name of claimsOf(pod.object)) {
    const claim = await history.get('persistentvolumeclaims', pod.namespace, name, at)
    const key = history.keyOf('persistentvolumes', null, textIn(claim?.object, 'spec.volumeName'))
    changes.push(
      ...(await suspectsIn(history, key, after, at, (one) => ({ ...objectIn(one, 'spec'), claimRef: null }))),
    )
  }
  return unproven(suspecting(changes, [4, 'It changed a volume of the Pod, and no Pod has started since.']))
}

async function classCause(history: ObjectHistory, claim: ObjectVersion, at: bigint): Promise<Chain> {
  if (!(await history.canSee('storageclasses', null))) return noCause
  const name = objectIn(claim.object, 'spec').storageClassName
  if (name === '') return noCause
  if (typeof name !== 'string') {
    const classes = history.keyOf('storageclasses', null)
    return originOf(
      history,
      await lastBreak(history, [specsUnder(classes)], at, ({ under }) => !under(classes).some(isDefault)),
    )
  }
  const key = history.keyOf('storageclasses', null, name)
  const current = await history.at(key, at)
  if (current !== null) {
    // Look for a StorageClass that was deleted and re-created with another provisioner. That field cannot be edited.
    const creation = await lastBreakOf(history, { key }, at, (object) => object !== null)
    const deletion = creation && (await lastBreakOf(history, { key }, creation.revision - 1n, isGone))
    const isDifferent = deletion?.before && deletion.before.object.provisioner !== current.object.provisioner
    return isDifferent ? originOf(history, creation) : noCause
  }
  // Blame the deletion of the class. If the class never existed, blame the creation of the claim or its StatefulSet.
  if ((await history.rowAt(key, at)) !== null) return deletionOf(history, key, at)
  const owner = (await history.all('statefulsets', claim.namespace, at)).find((one) =>
    claim.name.replace(/-\d+$/, '').endsWith(`-${one.name}`),
  )
  return originOf(history, await lastBreakOf(history, { key: (owner ?? claim).key }, at, (object) => object !== null))
}

export async function volumeFinding(history: ObjectHistory, volume: ObjectVersion): Promise<ObjectFinding | null> {
  const phase = phaseOf(volume.object)
  if (phase !== 'Released' && phase !== 'Failed') return null
  const { revision } = await onsetOf(history, volume, (object) => phaseOf(object) === phase)
  const [namespace, name] = ['namespace', 'name'].map((field) => textIn(volume.object, `spec.claimRef.${field}`))
  const claim = history.keyOf('persistentvolumeclaims', namespace ?? null, name)
  return problem(volume, revision, `Volume${phase}`, `is ${phase}`, () => deletionOf(history, claim, revision))
}
