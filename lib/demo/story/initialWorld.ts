import { podTemplate } from '../controllers/podTemplates'
import type { World } from '../controllers/world'
import { createRoles } from './access'
import { installDatabase } from './database'
import { initialDaemonSets, initialNodes } from './initialNodes'
import { imageOf, platformNamespace } from './names'

/** The initial objects of the sample shop that the demo cluster runs. */

export const argo = { manager: 'argocd-controller', operation: 'Apply' } as const
const apply = { manager: 'kubectl-client-side-apply' } as const

interface Shop {
  readonly namespace: string
  readonly name: string
  readonly replicas: number
  readonly port: number
  readonly version: string
}

const shopDeployments: readonly Shop[] = [
  { namespace: 'shop', name: 'storefront', replicas: 4, port: 8080, version: '2.14.0' },
  { namespace: 'shop', name: 'checkout', replicas: 3, port: 8081, version: '1.9.3' },
  { namespace: 'shop', name: 'payments', replicas: 2, port: 8082, version: '4.2.1' },
  { namespace: 'shop', name: 'search', replicas: 3, port: 8083, version: '0.31.0' },
  { namespace: 'data', name: 'ingest', replicas: 2, port: 9000, version: '3.0.7' },
  { namespace: platformNamespace, name: 'api-gateway', replicas: 3, port: 8443, version: '5.6.2' },
  { namespace: platformNamespace, name: 'notifier', replicas: 1, port: 8090, version: '1.1.0' },
]

export const setupSteps: readonly ((world: World) => void)[] = [
  createNamespaces,
  initialNodes,
  initialDaemonSets,
  createRoles,
  ...shopDeployments.map((shop) => (world: World) => createShop(world, shop)),
  installDatabase,
  createCronJobs,
  createAutoscaler,
]

function createNamespaces(world: World): void {
  for (const name of ['default', 'kube-system', 'kube-node-lease', 'shop', 'data', platformNamespace])
    createNamespace(world, name)
}

export function createNamespace({ objects }: World, name: string): void {
  objects.create(
    'Namespace',
    {
      metadata: { name, labels: { 'kubernetes.io/metadata.name': name } },
      spec: { finalizers: ['kubernetes'] },
      status: { phase: 'Active' },
    },
    apply,
  )
  const account = { metadata: { name: 'default', namespace: name } }
  objects.create('ServiceAccount', account, { manager: 'kube-controller-manager' })
}

export function createShop(world: World, shop: Shop): void {
  const { objects, random } = world
  const { namespace, name, replicas, port, version } = shop
  const labels = { app: name }
  const configMap = `${name}-config`
  const secret = `${name}-credentials`
  objects.create(
    'ConfigMap',
    {
      metadata: { name: configMap, namespace, labels },
      data: {
        'app.yaml': `logLevel: info\ntimeoutMs: ${random.integer(2, 9) * 250}\nretries: 3\nupstreams:\n  - http://api-gateway.${platformNamespace}\n`,
        GREETING: `Welcome to ${name}`,
        ...(name === 'checkout' && { PAYMENTS_URL: 'http://payments.shop' }),
      },
    },
    argo,
  )
  objects.create(
    'Secret',
    {
      metadata: { name: secret, namespace, labels },
      type: 'Opaque',
      data: { username: fakeSecretValue(name), password: fakeSecretValue(`not-a-real-password-${random.suffix(8)}`) },
    },
    { manager: 'external-secrets' },
  )
  objects.create(
    'Service',
    {
      metadata: { name, namespace, labels },
      spec: {
        type: 'ClusterIP',
        ...address(world),
        selector: labels,
        ports: [{ name: 'http', protocol: 'TCP', port: 80, targetPort: port }],
        sessionAffinity: 'None',
      },
      status: { loadBalancer: {} },
    },
    argo,
  )
  const image = imageOf(name, version)
  const configKey = name === 'checkout' ? 'PAYMENTS_URL' : undefined
  objects.create(
    'Deployment',
    {
      metadata: { name, namespace, labels },
      spec: {
        replicas,
        selector: { matchLabels: labels },
        template: podTemplate({ labels, image, port, configMap, secret, configKey }),
        strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
        revisionHistoryLimit: 4,
        // The default of ten minutes is too long for a demo.
        progressDeadlineSeconds: 60,
      },
      status: {},
    },
    argo,
  )
}

/** Secret values are clearly marked as fake, in case one is ever exposed. */
export function fakeSecretValue(text: string): string {
  return Buffer.from(`demo-${text}`).toString('base64')
}

function address(world: World): { clusterIP: string; clusterIPs: string[] } {
  const clusterIP = `10.96.${world.random.integer(0, 15)}.${world.random.integer(2, 250)}`
  return { clusterIP, clusterIPs: [clusterIP] }
}

function createCronJobs(world: World): void {
  for (const { namespace, name, schedule } of [
    { namespace: 'data', name: 'backup', schedule: '*/30 * * * *' },
    { namespace: 'shop', name: 'price-report', schedule: '*/20 * * * *' },
  ]) {
    const template = podTemplate({
      labels: { app: name },
      image: imageOf(name, '1.0.4'),
      restartPolicy: 'OnFailure',
      args: ['--once'],
    })
    world.objects.create(
      'CronJob',
      {
        metadata: { name, namespace },
        spec: {
          schedule,
          concurrencyPolicy: 'Forbid',
          suspend: false,
          jobTemplate: { metadata: {}, spec: { backoffLimit: 3, template } },
          successfulJobsHistoryLimit: 3,
          failedJobsHistoryLimit: 1,
        },
        status: {},
      },
      argo,
    )
  }
}

function createAutoscaler(world: World): void {
  world.objects.create(
    'HorizontalPodAutoscaler',
    {
      metadata: { name: 'storefront', namespace: 'shop' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'storefront' },
        minReplicas: 3,
        maxReplicas: 7,
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } } },
        ],
      },
      status: { desiredReplicas: 0, currentMetrics: null },
    },
    apply,
  )
}
