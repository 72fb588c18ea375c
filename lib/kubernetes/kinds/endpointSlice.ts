import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { labelsIn, metadataOf } from '../decode/identity'
import type { Kind, SliceFacts } from './kind'

export const endpointSlice: Kind = {
  kind: 'EndpointSlice',
  resource: 'endpointslices',
  groups: ['discovery.k8s.io'],
  listing: 'never',
  isNoisy: true,
  facts: ({ object }) => ({ slice: sliceFactsOf(object) }),
}

/** An endpoint without a ready condition counts as ready, as the Kubernetes API specifies. */
export function sliceFactsOf(object: JsonObject): SliceFacts {
  return {
    service: labelsIn(metadataOf(object), 'labels')['kubernetes.io/service-name'] ?? '',
    family: textAt(object, 'addressType') ?? '',
    endpoints: objectsAt(object, 'endpoints').map((one) => ({
      target: textAt(objectAt(one, 'targetRef'), 'uid') ?? addressOf(one),
      ready: objectAt(one, 'conditions').ready !== false,
    })),
  }
}

function addressOf({ addresses }: JsonObject): string | null {
  const first: unknown = Array.isArray(addresses) ? addresses[0] : null
  return typeof first === 'string' ? first : null
}
