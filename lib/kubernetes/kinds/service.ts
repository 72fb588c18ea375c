import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { labelsIn } from '../decode/identity'
import type { Kind, ServiceFacts } from './kind'
import { current, inProgress, type ObjectStatus } from './objectStatus'

export const service: Kind = {
  kind: 'Service',
  resource: 'services',
  groups: [''],
  listing: 'never',
  status: serviceStatus,
  facts: ({ spec, status }) => ({ service: serviceFactsOf(spec, status) }),
}

function serviceStatus(object: JsonObject): ObjectStatus {
  const spec = objectAt(object, 'spec')
  const lacksAddress = (textAt(spec, 'clusterIP') ?? '') === ''
  return textAt(spec, 'type') === 'LoadBalancer' && lacksAddress
    ? inProgress('NoIPAssigned', 'ClusterIP not set. Service type: LoadBalancer')
    : current('Service is ready')
}

function serviceFactsOf(spec: JsonObject, status: JsonObject): ServiceFacts {
  const type = textAt(spec, 'type') ?? 'ClusterIP'
  const ingress = objectsAt(objectAt(status, 'loadBalancer'), 'ingress')
  return {
    selector: type === 'ExternalName' ? {} : labelsIn(spec, 'selector'),
    type,
    pending: type === 'LoadBalancer' && ingress.length === 0,
  }
}
