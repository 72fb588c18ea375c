import type { JsonObject } from '../decode/decodeObject'
import { objectAt, textAt } from '../decode/fields'
import type { Kind } from './kind'
import { current, inProgress, type ObjectStatus } from './objectStatus'

export const claim: Kind = {
  kind: 'PersistentVolumeClaim',
  resource: 'persistentvolumeclaims',
  groups: [''],
  listing: 'never',
  status: claimStatus,
  facts: ({ status }) => {
    const phase = textAt(status, 'phase') ?? 'Pending'
    return { claim: { bound: phase === 'Bound', phase } }
  },
}

function claimStatus(object: JsonObject): ObjectStatus {
  const phase = textAt(objectAt(object, 'status'), 'phase') ?? 'unknown'
  return phase === 'Bound' ? current('PVC is Bound') : inProgress('NotBound', `PVC is not Bound. phase: ${phase}`)
}
