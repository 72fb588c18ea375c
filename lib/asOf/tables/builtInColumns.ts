import type { JsonObject } from '../../core/json/jsonObject'
import {
  conditionIn,
  isTerminating,
  labelsOf,
  numberIn,
  objectIn,
  objectsIn,
  textIn,
  textsIn,
  valuesAt,
} from '../../kubernetes/dependencies/paths'
import { age as Age, type Cell, type Columns, firstOf, humanDuration, labels, selector, text } from './cells'
import { podColumns } from './podColumns'

/** The columns of built-in kinds after the name, as the API server prints them. */

const numberAt = (object: JsonObject, path: string) => numberIn(object, path) ?? 0
const number =
  (path: string): Cell =>
  (object) =>
    numberAt(object, path)
const value =
  (path: string, otherwise: unknown): Cell =>
  (object) =>
    valuesAt(object, path)[0] ?? otherwise
const count =
  (path: string): Cell =>
  (object) =>
    valuesAt(object, path).length
const joined =
  (path: string): Cell =>
  (object) =>
    textsIn(object, path).join(',')
const reference =
  (path: string, scope = 'kind'): Cell =>
  (object) =>
    [scope, 'name'].flatMap((part) => textsIn(object, `${path}.${part}`)).join('/')
const annotation = (object: JsonObject, name: string) => objectIn(object, 'metadata.annotations')[name]

const ready: Cell = (object) => `${numberAt(object, 'status.readyReplicas')}/${numberAt(object, 'spec.replicas')}`
const entries: Cell = (object) => Object.keys({ ...objectIn(object, 'data'), ...objectIn(object, 'binaryData') }).length
const volumePhase: Cell = (object) => (isTerminating(object) ? 'Terminating' : textIn(object, 'status.phase'))

const containers = (spec = 'spec'): Columns => ({
  '+Containers': joined(`${spec}.template.spec.containers.name`),
  '+Images': joined(`${spec}.template.spec.containers.image`),
})
const template = (spec = 'spec'): Columns => ({ ...containers(spec), '+Selector': selector(`${spec}.selector`) })

const balancerAddresses = (object: JsonObject) =>
  [...new Set(objectsIn(object, 'status.loadBalancer.ingress').map(({ ip, hostname }) => ip || hostname))].sort()

function externalAddress(service: JsonObject): string {
  const type = textIn(service, 'spec.type')
  if (type === 'ExternalName') return textIn(service, 'spec.externalName')
  const own = textsIn(service, 'spec.externalIPs')
  return type === 'LoadBalancer'
    ? [...balancerAddresses(service), ...own].join(',') || '<pending>'
    : own.join(',') || '<none>'
}

function endpointsOf(object: JsonObject): string {
  const subsets = objectsIn(object, 'subsets')
  const addresses = subsets.flatMap((subset) => {
    const hosts = textsIn(subset, 'addresses.ip')
    const ports = valuesAt(subset, 'ports.port')
    if (ports.length === 0) return hosts
    return ports.flatMap((port) => hosts.map((host) => `${host.includes(':') ? `[${host}]` : host}:${port}`))
  })
  return subsets.length === 0 ? '<none>' : firstOf(addresses)
}

const modeNames = { ReadWriteOnce: 'RWO', ReadOnlyMany: 'ROX', ReadWriteMany: 'RWX', ReadWriteOncePod: 'RWOP' }
const accessModes =
  (path: string): Cell =>
  (object) =>
    Object.entries(modeNames)
      .flatMap(([mode, short]) => (textsIn(object, path).includes(mode) ? short : []))
      .join(',')
const storageClass: Columns = {
  StorageClass: (object) =>
    annotation(object, 'volume.beta.kubernetes.io/storage-class') ?? textIn(object, 'spec.storageClassName'),
  VolumeAttributesClass: text('spec.volumeAttributesClassName', '<unset>'),
}

function jobStatus(job: JsonObject): string {
  const first = (...types: string[]) => types.find((type) => conditionIn(job, type, 'True'))
  const unfinished = isTerminating(job) ? 'Terminating' : first('Suspended', 'FailureTarget', 'SuccessCriteriaMet')
  return first('Complete', 'Failed') ?? unfinished ?? 'Running'
}

function metricText(metric: JsonObject, status: JsonObject | undefined): string {
  const source = textIn(metric, 'type').replace(/^./, (first) => first.toLowerCase())
  const isResource = /resource$/i.test(source)
  const target = objectIn(metric, `${source}.target`)
  const field = 'averageValue' in target ? 'averageValue' : isResource ? 'averageUtilization' : 'value'
  const amount = (given: unknown) =>
    given === undefined ? undefined : `${given}${field === 'averageUtilization' ? '%' : ''}`
  const ratio = `${amount(objectIn(status, `${source}.current`)[field]) ?? '<unknown>'}/${amount(target[field]) ?? '<auto>'}`
  if (isResource) return `${textIn(metric, `${source}.name`)}: ${ratio}`
  return field === 'averageValue' && source !== 'pods' ? `${ratio} (avg)` : ratio
}

const nodeAddress =
  (type: string): Cell =>
  (node) =>
    objectsIn(node, 'status.addresses').find((one) => one.type === type)?.address ?? '<none>'

const subjects =
  (kind: string): Cell =>
  (binding) =>
    objectsIn(binding, 'subjects')
      .filter((one) => one.kind === kind)
      .map(({ name, namespace = '' }) => (kind === 'ServiceAccount' ? `${namespace}/${name}` : name))
      .join(', ')
const binding: Columns = {
  Role: reference('roleRef'),
  Age,
  '+Users': subjects('User'),
  '+Groups': subjects('Group'),
  '+ServiceAccounts': subjects('ServiceAccount'),
}

const firstSeen = (event: JsonObject) => textIn(event, 'firstTimestamp') || textIn(event, 'eventTime')

/** By resource. Columns that have a `Name` replace the usual first column. */
export const builtInColumns: Readonly<Record<string, Columns>> = {
  pods: podColumns,
  deployments: {
    Ready: ready,
    'Up-to-date': number('status.updatedReplicas'),
    Available: number('status.availableReplicas'),
    Age,
    ...template(),
  },
  replicasets: {
    Desired: number('spec.replicas'),
    Current: number('status.replicas'),
    Ready: number('status.readyReplicas'),
    Age,
    ...template(),
  },
  statefulsets: { Ready: ready, Age, ...containers() },
  daemonsets: {
    Desired: number('status.desiredNumberScheduled'),
    Current: number('status.currentNumberScheduled'),
    Ready: number('status.numberReady'),
    'Up-to-date': number('status.updatedNumberScheduled'),
    Available: number('status.numberAvailable'),
    'Node Selector': labels('spec.template.spec.nodeSelector'),
    Age,
    ...template(),
  },
  jobs: {
    Status: jobStatus,
    Completions(job) {
      const parallelism = numberAt(job, 'spec.parallelism')
      const wanted = numberIn(job, 'spec.completions') ?? (parallelism > 1 ? `1 of ${parallelism}` : 1)
      return `${numberAt(job, 'status.succeeded')}/${wanted}`
    },
    Duration(job, ago) {
      const start = textIn(job, 'status.startTime')
      const end = textIn(job, 'status.completionTime')
      return start && (end ? humanDuration(Date.parse(end) - Date.parse(start)) : ago(start))
    },
    Age,
    ...template(),
  },
  cronjobs: {
    Schedule: text('spec.schedule'),
    Timezone: text('spec.timeZone', '<none>'),
    Suspend: (job) => (objectIn(job, 'spec').suspend ? 'True' : 'False'),
    Active: count('status.active'),
    'Last Schedule': (job, ago) => textsIn(job, 'status.lastScheduleTime').map(ago)[0] ?? '<none>',
    Age,
    ...template('spec.jobTemplate.spec'),
  },
  horizontalpodautoscalers: {
    Reference: reference('spec.scaleTargetRef'),
    Targets(scaler) {
      const current = objectsIn(scaler, 'status.currentMetrics')
      return (
        firstOf(
          objectsIn(scaler, 'spec.metrics').map((one, at) => metricText(one, current[at])),
          2,
          ', ',
        ) || '<none>'
      )
    },
    MinPods: value('spec.minReplicas', '<unset>'),
    MaxPods: number('spec.maxReplicas'),
    Replicas: number('status.currentReplicas'),
    Age,
  },
  poddisruptionbudgets: {
    'Min Available': value('spec.minAvailable', 'N/A'),
    'Max Unavailable': value('spec.maxUnavailable', 'N/A'),
    'Allowed Disruptions': number('status.disruptionsAllowed'),
    Age,
  },
  services: {
    Type: text('spec.type'),
    'Cluster-IP': text('spec.clusterIP', '<none>'),
    'External-IP': externalAddress,
    'Port(s)': (service) =>
      objectsIn(service, 'spec.ports')
        .map(({ port, nodePort, protocol }) => `${port}${nodePort ? `:${nodePort}` : ''}/${protocol}`)
        .join(',') || '<none>',
    Age,
    '+Selector': labels('spec.selector'),
  },
  endpoints: { Endpoints: endpointsOf, Age },
  endpointslices: {
    AddressType: text('addressType'),
    Ports: (slice) => firstOf(objectsIn(slice, 'ports').map(({ port, name }) => port ?? name ?? '*')) || '<unset>',
    Endpoints: (slice) => firstOf(textsIn(slice, 'endpoints.addresses')) || '<unset>',
    Age,
  },
  ingresses: {
    Class: text('spec.ingressClassName', '<none>'),
    Hosts: (ingress) => firstOf(textsIn(ingress, 'spec.rules.host')) || '*',
    Address: (ingress) => balancerAddresses(ingress).join(','),
    Ports: (ingress) => (objectsIn(ingress, 'spec.tls').length > 0 ? '80, 443' : '80'),
    Age,
  },
  networkpolicies: { 'Pod-Selector': selector('spec.podSelector'), Age },
  configmaps: { Data: entries, Age },
  secrets: { Type: text('type', '<unknown>'), Data: entries, Age },
  serviceaccounts: { Secrets: count('secrets'), Age },
  namespaces: { Status: text('status.phase'), Age },
  nodes: {
    Status(node) {
      const status = objectsIn(node, 'status.conditions').find(({ type }) => type === 'Ready')?.status
      const readiness = status === undefined ? 'Unknown' : status === 'True' ? 'Ready' : 'NotReady'
      return objectIn(node, 'spec').unschedulable ? `${readiness},SchedulingDisabled` : readiness
    },
    Roles(node) {
      const roles = Object.entries(labelsOf(node)).map(([name, role]) =>
        name === 'kubernetes.io/role' ? role : /^node-role\.kubernetes\.io\/(.+)/.exec(name)?.[1],
      )
      return [...new Set(roles.filter(Boolean))].sort().join(',') || '<none>'
    },
    Age,
    Version: text('status.nodeInfo.kubeletVersion'),
    '+Internal-IP': nodeAddress('InternalIP'),
    '+External-IP': nodeAddress('ExternalIP'),
    '+OS-Image': text('status.nodeInfo.osImage', '<unknown>'),
    '+Kernel-Version': text('status.nodeInfo.kernelVersion', '<unknown>'),
    '+Container-Runtime': text('status.nodeInfo.containerRuntimeVersion', '<unknown>'),
  },
  events: {
    'Last Seen': (event, ago) =>
      ago(textIn(event, 'series.lastObservedTime') || textIn(event, 'lastTimestamp') || firstSeen(event)),
    Type: text('type'),
    Reason: text('reason'),
    Object: (event) =>
      [textIn(event, 'involvedObject.kind').toLowerCase(), ...textsIn(event, 'involvedObject.name')].join('/'),
    '+Subobject': text('involvedObject.fieldPath'),
    '+Source'(event) {
      const host = textIn(event, 'source.host') || textIn(event, 'reportingInstance')
      return `${textIn(event, 'source.component') || textIn(event, 'reportingComponent')}${host && `, ${host}`}`
    },
    Message: (event) => textIn(event, 'message').trim(),
    '+First Seen': (event, ago) => ago(firstSeen(event)),
    '+Count': (event) => numberIn(event, 'series.count') ?? (numberIn(event, 'count') || 1),
    '+Name': text('metadata.name'),
  },
  persistentvolumeclaims: {
    Status: volumePhase,
    Volume: text('spec.volumeName'),
    Capacity: (claim) => textIn(claim, 'spec.volumeName') && (textIn(claim, 'status.capacity.storage') || '0'),
    'Access Modes': accessModes('status.accessModes'),
    ...storageClass,
    Age,
    '+VolumeMode': text('spec.volumeMode', '<unset>'),
  },
  persistentvolumes: {
    Capacity: text('spec.capacity.storage'),
    'Access Modes': accessModes('spec.accessModes'),
    'Reclaim Policy': text('spec.persistentVolumeReclaimPolicy'),
    Status: volumePhase,
    Claim: reference('spec.claimRef', 'namespace'),
    ...storageClass,
    Reason: text('status.reason'),
    Age,
    '+VolumeMode': text('spec.volumeMode', '<unset>'),
  },
  storageclasses: {
    Name(one) {
      const isDefault = ['', 'beta.'].some(
        (stage) => annotation(one, `storageclass.${stage}kubernetes.io/is-default-class`) === 'true',
      )
      return `${textIn(one, 'metadata.name')}${isDefault ? ' (default)' : ''}`
    },
    Provisioner: text('provisioner'),
    ReclaimPolicy: text('reclaimPolicy', 'Delete'),
    VolumeBindingMode: text('volumeBindingMode', 'Immediate'),
    AllowVolumeExpansion: value('allowVolumeExpansion', false),
    Age,
  },
  rolebindings: binding,
  clusterrolebindings: binding,
  leases: { Holder: text('spec.holderIdentity'), Age },
}
