/** What the charts lack: Nodes, the states that a kubelet reports, and the less common columns. */

const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString().replace(/\.\d+/, '')
const object = (apiVersion: string, kind: string, name: string, rest: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name, ...metadata },
  ...rest,
})
const containers = (...names: string[]) => names.map((name) => ({ name, image: `example.com/${name}:1` }))
const job = { template: { spec: { restartPolicy: 'Never', containers: containers('task') } } }

const node = (name: string, labels: object, address: string) =>
  object(
    'v1',
    'Node',
    name,
    {
      status: {
        capacity: { cpu: '8', memory: '16Gi', pods: '50' },
        addresses: [{ type: 'InternalIP', address }],
        conditions: [{ type: 'Ready', status: 'True' }],
        nodeInfo: { kubeletVersion: 'v1.34.3', osImage: 'Debian' },
      },
    },
    { labels: { 'kubernetes.io/os': 'linux', ...labels } },
  )

function definition(kind: string, scope: string, version: object, names = {}) {
  const plural = `${kind.toLowerCase()}s`
  const spec = {
    type: 'object',
    properties: { color: { type: 'string' } },
    'x-kubernetes-preserve-unknown-fields': true,
  }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
  return object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${plural}.example.com`, {
    spec: {
      group: 'example.com',
      scope,
      names: { kind, plural, categories: ['toys'], ...names },
      versions: [{ name: 'v1', served: true, storage: true, schema, ...version }],
    },
  })
}

const column = (name: string, type: string, jsonPath: string, priority = 0) => ({ name, type, jsonPath, priority })
export const definitions = [
  definition(
    'Widget',
    'Namespaced',
    {
      selectableFields: [{ jsonPath: '.spec.color' }],
      additionalPrinterColumns: [
        column('Color', 'string', '.spec.color'),
        column('Ready', 'string', '.spec.conditions[?(@.type=="Ready")].status'),
        column('Why', 'string', ".spec.conditions[?(@.type == 'Ready')].reason", 1),
        column('Part', 'string', '.metadata.labels.app\\.kubernetes\\.io/part-of'),
        column('Team', 'string', ".metadata.labels['example\\.com/team']"),
        column('Size', 'integer', '.spec.max-size'),
        column('Ratio', 'number', '.spec.ratio'),
        column('On', 'boolean', '.spec.on'),
        column('Hosts', 'string', '.spec.hosts'),
        column('Host', 'string', '.spec.hosts[*]'),
        column('Last', 'string', '.spec.conditions[-1:].type'),
        column('Count', 'string', '.spec.max-size'),
        column('Age', 'date', '.metadata.creationTimestamp'),
      ],
    },
    { shortNames: ['wd'] },
  ),
  definition('Gadget', 'Cluster', {}),
]

const conditions = [
  { type: 'Synced', status: 'False' },
  { type: 'Ready', status: 'True', reason: 'Fine' },
]
export const customObjects = [
  object(
    'example.com/v1',
    'Widget',
    'full',
    { spec: { color: 'red', conditions, 'max-size': 3, ratio: 0.5, on: false, hosts: ['a', 'b'] } },
    { labels: { 'app.kubernetes.io/part-of': 'shop', 'example.com/team': 'blue' } },
  ),
  object('example.com/v1', 'Widget', 'bare', { spec: { ratio: 'wrong type' } }),
  object('example.com/v1', 'Gadget', 'one', { spec: {} }),
]

export const nodes = [
  node('node-a', { 'node-role.kubernetes.io/control-plane': '' }, '192.0.2.1'),
  node('node-b', {}, '192.0.2.2'),
]

const storage = { accessModes: ['ReadWriteOnce'], storageClassName: 'local' }
export const others = [
  object('batch/v1', 'CronJob', 'report', { spec: { schedule: '0 3 29 2 *', jobTemplate: { spec: job } } }),
  object('batch/v1', 'Job', 'once', { spec: { ...job, parallelism: 2 } }),
  object(
    'storage.k8s.io/v1',
    'StorageClass',
    'local',
    { provisioner: 'example.com/local' },
    { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  ),
  object('v1', 'PersistentVolume', 'disk', {
    spec: { ...storage, capacity: { storage: '1Gi' }, hostPath: { path: '/disk' } },
  }),
  object('v1', 'PersistentVolumeClaim', 'large', { spec: { ...storage, resources: { requests: { storage: '9Gi' } } } }),
  object('v1', 'Service', 'outside', { spec: { type: 'ExternalName', externalName: 'example.com' } }),
  object('v1', 'Service', 'manual', { spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } }),
  object('v1', 'Endpoints', 'manual', {
    subsets: [{ addresses: [1, 2, 3, 4].map((n) => ({ ip: `192.0.2.1${n}` })), ports: [{ port: 80 }] }],
  }),
  object('coordination.k8s.io/v1', 'Lease', 'leader', { spec: { holderIdentity: 'web-1' } }),
  object('networking.k8s.io/v1', 'NetworkPolicy', 'some', {
    spec: {
      podSelector: {
        matchLabels: { tier: 'web' },
        matchExpressions: [
          { key: 'zone', operator: 'NotIn', values: ['b', 'a'] },
          { key: 'canary', operator: 'DoesNotExist' },
        ],
      },
    },
  }),
  object('bitnami.com/v1alpha1', 'SealedSecret', 'empty', { spec: { encryptedData: {} } }),
]

const state = (name: string, own: object, more = {}) => ({
  ...containers(name)[0],
  imageID: '',
  ready: false,
  restartCount: 0,
  state: own,
  ...more,
})
const running = { running: { startedAt: hoursAgo(1) } }
const ended = (exitCode: number, reason?: string) => ({ terminated: { exitCode, reason, finishedAt: hoursAgo(2) } })
const waiting = (reason: string) => ({ waiting: { reason } })
const restarted = { restartCount: 4, lastState: ended(137, 'OOMKilled') }
const withInit = { initContainers: containers('first', 'second') }

const podCases: Record<string, [spec: object, status: object]> = {
  crashing: [
    {},
    {
      phase: 'Running',
      podIP: '192.0.2.50',
      containerStatuses: [state('app', waiting('CrashLoopBackOff'), restarted)],
    },
  ],
  evicted: [{}, { phase: 'Failed', reason: 'Evicted' }],
  completed: [
    { restartPolicy: 'Never' },
    { phase: 'Succeeded', containerStatuses: [state('app', ended(0, 'Completed'))] },
  ],
  'no-reason': [{}, { phase: 'Running', containerStatuses: [state('app', ended(3))] }],
  initializing: [
    withInit,
    { initContainerStatuses: [state('first', ended(0, 'Completed')), state('second', running)] },
  ],
  'init-failing': [
    withInit,
    {
      initContainerStatuses: [
        state('first', waiting('CrashLoopBackOff'), restarted),
        state('second', waiting('PodInitializing')),
      ],
    },
  ],
  'half-done': [
    { containers: containers('app', 'more'), readinessGates: [{ conditionType: 'example.com/up' }] },
    {
      phase: 'Running',
      containerStatuses: [state('app', ended(0, 'Completed')), state('more', running, { ready: true })],
    },
  ],
  sidecar: [
    { initContainers: [{ ...containers('proxy')[0], restartPolicy: 'Always' }] },
    {
      phase: 'Running',
      initContainerStatuses: [state('proxy', running, { ready: true, started: true, ...restarted })],
      containerStatuses: [state('app', running, { ready: true })],
    },
  ],
  gated: [{ schedulingGates: [{ name: 'wait' }], nodeSelector: {} }, {}],
}

export const pods = Object.entries(podCases).map(([name, [spec, status]]) => ({
  name,
  pod: object('v1', 'Pod', name, { spec: { containers: containers('app'), ...spec } }),
  status,
}))
