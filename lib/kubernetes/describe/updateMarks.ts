import type { ChangeMark, Holders } from '../../contract/history/kindIds'
import type { JsonObject } from '../decode/decodeObject'
import { integerAt, objectAt } from '../decode/fields'
import { timeAt } from '../decode/identity'
import type { Described } from './described'
import type { Difference } from './differences'
import type { ObjectDifferences } from './objectChange'
import { mayQuoteRemoved, statusPhrase } from './phrases'

const maxHolderLength = 300

/** Says what an update of a Kubernetes object did, so that no query has to read its summary. */
export function updateMarks(
  kind: string,
  { desired, metadata, status }: ObjectDifferences,
  before: JsonObject,
  after: JsonObject,
): Pick<Described, 'holders'> & { readonly marks: readonly ChangeMark[] } {
  const marks: ChangeMark[] = []
  const specField = (name: string) => desired.find(({ path }) => path[1] === name)
  const deletion = metadata.find(({ path }) => path[1] === 'deletionTimestamp')
  if (deletion !== undefined)
    marks.push(deletion.before === undefined ? 'deletion-requested' : 'grace-period-shortened')
  const isRemovedStatus = (one: Difference) => mayQuoteRemoved(one) && statusPhrase(one) !== null
  if (desired.some(mayQuoteRemoved) || metadata.some(mayQuoteRemoved) || status.some(isRemovedStatus))
    marks.push('value-removed')
  const cordon = kind === 'Node' ? specField('unschedulable') : undefined
  if (cordon !== undefined) marks.push('cordon-changed')
  if (cordon !== undefined && cordon.after !== true) marks.push('uncordoned')
  if (kind === 'Service' && desired.some(({ path }) => path.includes('targetPort'))) marks.push('target-port-changed')
  const holder = kind === 'Lease' ? specField('holderIdentity') : undefined
  if (holder === undefined) return { marks }
  const isOverdue = !holder.after && missedRenewals(objectAt(before, 'spec'), objectAt(after, 'spec'))
  return {
    // The summary of a new holder quotes no other field.
    marks: [...marks.filter((mark) => mark !== 'value-removed'), 'holder-changed'],
    holders: { ...holdersIn(holder), ...(isOverdue && { isOverdue }) },
  }
}

/**
 * A holder renews several times within the Lease's duration, and usually gives up after two thirds of it. Both times
 * are the holder's own, so it does not matter when etcd stored the writes or when they were recorded.
 */
export function missedRenewals(renewed: JsonObject, released: JsonObject): boolean {
  const silentMs = (timeAt(released, 'renewTime') ?? Number.NaN) - (timeAt(renewed, 'renewTime') ?? Number.NaN)
  return silentMs > 500 * (integerAt(renewed, 'leaseDurationSeconds') ?? Number.NaN)
}

function holdersIn({ before, after }: Difference): Holders {
  const name = (identity: unknown) => (identity ? String(identity).slice(0, maxHolderLength) : null)
  return { from: name(before), to: name(after) }
}
