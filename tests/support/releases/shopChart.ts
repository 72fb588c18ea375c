/** The chart of the seeded releases, and the hand edits of its objects. */

export const widgetDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

/** The values list the objects, so the driver knows each manifest without reading Helm's. */
export const chartFiles = {
  'Chart.yaml': '{ apiVersion: v2, name: shop, version: 1.0.0 }',
  'templates/all.yaml': '{{ range .Values.objects }}\n---\n{{ toYaml . }}\n{{ end }}\n',
}

/** An undefined value leaves its field or object out of the chart. */
export const choices = {
  replicas: [2, 3, undefined],
  memory: ['128Mi', '256Mi', undefined],
  logLevel: ['info', 'debug'],
  feature: ['on', undefined],
  probe: ['/ready', undefined],
  scrape: ['true', undefined],
  sidecar: ['proxy:1', undefined],
  workerImage: ['worker:1', 'worker:2'],
  targetPort: [8080, 9090, undefined],
  timeout: ['10s', '30s'],
  retries: ['3', undefined],
  extra: ['1', undefined],
  word: ['first', 'second'],
  size: [1, 2],
  colour: ['blue', undefined],
  verb: ['get', 'list'],
}
export type Values = { [Name in keyof typeof choices]: (typeof choices)[Name][number] } & { build: number }

export function manifestsOf(namespace: string, values: Values): object[] {
  const object = (apiVersion: string, kind: string, name: string, content: object) => ({
    apiVersion,
    kind,
    metadata: { name, namespace, labels: { tier: 'shop' } },
    ...content,
  })
  const annotations = values.scrape && { scrape: values.scrape }
  const deployment = (name: string, replicas: number | undefined, ...containers: unknown[]) =>
    object('apps/v1', 'Deployment', name, {
      spec: {
        replicas,
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name }, annotations },
          spec: { containers: containers.filter(Boolean) },
        },
      },
    })
  const { memory, probe, feature, sidecar, extra } = values
  const env = [{ name: 'LOG', value: values.logLevel }, ...(feature ? [{ name: 'FEATURE', value: feature }] : [])]
  const resources = memory && { limits: { memory }, requests: { memory: '64Mi' } }
  const readinessProbe = probe && { httpGet: { path: probe, port: 8080 } }
  const all = [
    deployment(
      'web',
      values.replicas,
      { name: 'app', image: `web:${values.build}`, env, resources, readinessProbe },
      sidecar && { name: 'proxy', image: sidecar },
    ),
    deployment('worker', 2, { name: 'app', image: values.workerImage, env: [{ name: 'QUEUE', value: 'orders' }] }),
    object('v1', 'Service', 'web', {
      spec: { selector: { app: 'web' }, ports: [{ name: 'http', port: 80, targetPort: values.targetPort }] },
    }),
    object('v1', 'ConfigMap', 'settings', { data: { mode: 'live', timeout: values.timeout, retries: values.retries } }),
    extra && object('v1', 'ConfigMap', 'extra', { data: { extra } }),
    object('v1', 'Secret', 'login', { data: { word: btoa(values.word) } }),
    object('example.com/v1', 'Widget', 'banner', {
      spec: { shape: 'round', size: values.size, colour: values.colour },
    }),
    {
      ...object('rbac.authorization.k8s.io/v1', 'ClusterRole', namespace, {
        rules: [{ apiGroups: [''], resources: ['pods'], verbs: [values.verb] }],
      }),
      metadata: { name: namespace, labels: { tier: 'shop' } },
    },
  ]
  return JSON.parse(JSON.stringify(all.filter(Boolean)))
}

export interface EditableField {
  readonly kind: string
  readonly name: string
  readonly field: string
  /** Returns a value that the chart never has, or undefined to remove the field. Each edit has its own number. */
  valueOf(number: number): unknown
  patchOf(value: unknown): object
}

const text = (number: number) => `hand-${number}`
const removal = () => undefined
const editable = (object: string, field: string, value: EditableField['valueOf'], patchOf): EditableField => {
  const [kind, name] = object.split('/')
  return { kind, name, field, valueOf: value, patchOf }
}
const atPath = (object: string, field: string, value: EditableField['valueOf']) =>
  editable(object, field, value, (given) =>
    field.split('.').reduceRight((inner, name) => ({ [name]: inner }), given ?? null),
  )
const inContainer = (name: string, field: string, value: EditableField['valueOf'], partOf) =>
  editable(`Deployment/${name}`, `spec.template.spec.containers[app].${field}`, value, (given) => ({
    spec: { template: { spec: { containers: [{ name: 'app', ...partOf(given) }] } } },
  }))
const variable = (deployment: string, name: string, value: EditableField['valueOf']) =>
  inContainer(deployment, `env[${name}].value`, value, (given) => ({
    env: [given === undefined ? { name, $patch: 'delete' } : { name, value: given }],
  }))

/** Fields that the chart always sets, sometimes sets, leaves to a default, and never has. */
export const editableFields: readonly EditableField[] = [
  atPath('Deployment/web', 'spec.replicas', (number) => 3 + number),
  atPath('Deployment/web', 'metadata.labels.team', text),
  variable('web', 'LOG', text),
  variable('web', 'DB_HOST', text),
  variable('web', 'FEATURE', removal),
  inContainer(
    'web',
    'resources.limits.memory',
    (number) => `${300 + number}Mi`,
    (memory) => ({ resources: { limits: { memory } } }),
  ),
  atPath('Deployment/worker', 'spec.revisionHistoryLimit', (number) => 20 + number),
  inContainer(
    'worker',
    'image',
    (number) => `worker:${text(number)}`,
    (image) => ({ image }),
  ),
  variable('worker', 'DEBUG', text),
  atPath('Deployment/worker', 'spec.template.metadata.annotations.ticket', text),
  editable(
    'Service/web',
    'spec.ports[80].targetPort',
    (number) => 7000 + number,
    (targetPort) => ({ spec: { ports: [{ port: 80, targetPort }] } }),
  ),
  atPath('ConfigMap/settings', 'data.timeout', text),
  atPath('ConfigMap/settings', 'data.note', text),
  atPath('ConfigMap/settings', 'data.mode', removal),
  atPath('Widget/banner', 'spec.size', (number) => 10 + number),
  atPath('Widget/banner', 'spec.shape', text),
  atPath('Widget/banner', 'spec.colour', removal),
  atPath('Widget/banner', 'spec.border', text),
]

export const deletableObjects = ['ConfigMap/settings', 'ConfigMap/extra', 'Deployment/worker', 'Widget/banner']
