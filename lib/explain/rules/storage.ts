import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isGone, objectIn, textIn } from '../../kubernetes/dependencies/paths'
import { type Chain, firstRooted, noCause, type ObjectFinding, problem } from '../chain'
import { deletionOf, originOf } from '../follow'
import { lastBreak, lastBreakOf, onsetOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import type { ObjectVersion } from '../version'

/** Explains a claim that is not bound, and a volume that lost its claim. */

/** A claim without a phase is Pending. The API server adds that default on reads, and does not store it. */
const phaseOf = (object: JsonObject) => textIn(object, 'status.phase') || (object.kind === undefined ? '' : 'Pending')
const isDefault = (storageClass: JsonObject) =>
  objectIn(storageClass, 'metadata.annotations')['storageclass.kubernetes.io/is-default-class'] === 'true'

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
    firstRooted(volumeLoss, () => classCause(history, claim, since)),
  )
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
