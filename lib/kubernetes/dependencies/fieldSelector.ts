import { badRequest } from '../../core/errors'
import type { JsonObject } from '../decode/decodeObject'
import { valuesAt } from './paths'

/** Parses and evaluates field selectors as the API server does. */

export interface FieldRequirement {
  readonly field: string
  readonly value: string
  readonly isEqual: boolean
}

const under = (parent: string, names: string) => names.split(' ').map((name) => `${parent}.${name}`)

/** What built-in resources accept besides `metadata.name` and `metadata.namespace`. */
export const selectableFields: Readonly<Record<string, readonly string[]>> = {
  certificatesigningrequests: ['spec.signerName'],
  events: [
    ...under('involvedObject', 'kind namespace name uid apiVersion resourceVersion fieldPath'),
    ...['reason', 'reportingComponent', 'source', 'type'],
  ],
  jobs: ['status.successful'],
  namespaces: ['status.phase'],
  nodes: ['spec.unschedulable'],
  pods: [
    ...under('spec', 'nodeName restartPolicy schedulerName serviceAccountName hostNetwork'),
    ...under('status', 'phase podIP nominatedNodeName'),
  ],
  replicasets: ['status.replicas'],
  replicationcontrollers: ['status.replicas'],
  resourceslices: under('spec', 'nodeName driver'),
  secrets: ['type'],
  services: under('spec', 'clusterIP type'),
}

/** The fields that are not at their path, or whose absence is not the empty string. The first value that is set counts. */
const specialFields: Readonly<Record<string, (object: JsonObject) => unknown[]>> = {
  'Event source': (event) => [...valuesAt(event, 'source.component'), event.reportingComponent],
  'Job status.successful': (job) => [...valuesAt(job, 'status.succeeded'), 0],
  'Node spec.unschedulable': (node) => [...valuesAt(node, 'spec.unschedulable'), false],
  'Pod spec.hostNetwork': (pod) => [...valuesAt(pod, 'spec.hostNetwork'), false],
}

export function parseFieldSelector(text: string): FieldRequirement[] {
  return (text.match(/(?:\\.|[^,])+/gs) ?? []).map((term) => {
    const [, field, operator, value = ''] = /^(.*?)(!=|==|=)(.*)$/s.exec(term) ?? []
    if (field === undefined)
      throw badRequest('fieldSelector', `invalid selector: '${text}'; can't understand '${term}'`)
    return { field, value: value.replace(/\\([\\,=])/g, '$1'), isEqual: operator !== '!=' }
  })
}

export const matchesFields = (requirements: readonly FieldRequirement[], object: JsonObject): boolean =>
  requirements.every(({ field, value, isEqual }) => {
    const [found] = specialFields[`${object.kind} ${field}`]?.(object) ?? valuesAt(object, field)
    return (String(found ?? '') === value) === isEqual
  })
