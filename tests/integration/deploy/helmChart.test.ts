// @module-tag helm

import { readFileSync } from 'node:fs'
import type {
  V1ClusterRole,
  V1ConfigMap,
  V1Deployment,
  V1NetworkPolicy,
  V1PersistentVolumeClaim,
  V1Service,
  V1StatefulSet,
} from '@kubernetes/client-node'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { readConfig } from '@/lib/config/file/configFile'
import { chart, helm, renderChart } from '../../support/deploy/helmChart'
import { find, type Manifest, renderOverlay } from '../../support/deploy/kubernetesManifests'

/** Tests the manifests that the chart renders. systems/helmInstall.test.ts installs and runs them. */

const postgresql = { postgresql: { existingSecret: 'database' }, keys: { existingSecret: 'keys' } }
const etcd = { source: 'etcd', etcd: { endpoints: ['https://10.0.0.1:2379'], existingSecret: 'etcdscope-etcd' } }

const templateOf = (manifests: Manifest[]) => find<V1Deployment>(manifests, 'Deployment').spec?.template
const configTextOf = async (values: object) =>
  find<V1ConfigMap>(await renderChart(values), 'ConfigMap').data?.['etcdscope.yaml'] ?? ''
const configOf = async (values: object) => readConfig('etcdscope.yaml', await configTextOf(values)).content

it('passes helm lint and has the version of the package', async () => {
  expect(await helm(['lint', '--strict', chart])).toContain('0 chart(s) failed')
  const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'))
  expect(parse(await helm(['show', 'chart', chart]))).toMatchObject({ version, appVersion: version })
})

describe('the chart and the Kustomize manifests', { tags: ['kubectl'] }, () => {
  /** Extracts the fields to compare. It omits names, labels and how settings and the data volume reach the Pod. */
  function essentials(manifests: Manifest[]) {
    const ofKind = <T>(...kinds: string[]) => manifests.filter(({ kind }) => kinds.includes(kind)) as T[]
    const [workload] = ofKind<V1StatefulSet>('StatefulSet', 'Deployment')
    const { containers = [], volumes = [], ...pod } = workload?.spec?.template.spec ?? {}
    const { env, envFrom, image, imagePullPolicy, volumeMounts, ...container } = containers[0] ?? { name: '' }
    const claims = workload?.spec?.volumeClaimTemplates ?? ofKind<V1PersistentVolumeClaim>('PersistentVolumeClaim')
    const { podSelector, ...policy } = find<V1NetworkPolicy>(manifests, 'NetworkPolicy').spec ?? {}
    return {
      replicas: workload?.spec?.replicas,
      pod,
      // An explicit HTTP scheme is removed, because it is the default for a probe.
      container: JSON.parse(JSON.stringify(container).replaceAll(',"scheme":"HTTP"', '')),
      mounts: volumeMounts?.filter(({ name }) => name !== 'config').sort((a, b) => a.name.localeCompare(b.name)),
      // File modes are not compared. Kustomize leaves `0440` as written, and only Kubernetes reads it as octal.
      secrets: volumes.flatMap(({ secret }) => secret?.secretName ?? []),
      claims: claims.map(({ spec }) => spec),
      policy,
      ports: find<V1Service>(manifests, 'Service').spec?.ports,
      rules: ofKind<V1ClusterRole>('ClusterRole')
        .flatMap(({ rules = [] }) => rules.map((rule) => JSON.stringify(rule, Object.keys(rule).sort())))
        .sort(),
      bindings: ofKind<{ subjects: unknown }>('ClusterRoleBinding').map(({ subjects }) => subjects),
      scrapes: ofKind<{ spec: { endpoints: unknown } }>('ServiceMonitor').map(({ spec }) => spec.endpoints),
    }
  }

  it.each([
    [[], {}],
    [['without-secrets'], { rbac: { readSecrets: false } }],
    [['etcd', 'openshift', 'monitoring'], { cluster: etcd, openshift: true, serviceMonitor: { enabled: true } }],
  ])('render equivalent resources with the Kustomize components %j', async (components, values) => {
    expect(essentials(await renderChart(values))).toEqual(essentials(await renderOverlay(...components)))
  })

  it('record the same cluster in the same database', async () => {
    const settings = find<V1ConfigMap>(await renderOverlay(), 'ConfigMap').data ?? {}
    expect(templateOf(await renderChart())?.spec?.containers[0]?.env).toEqual(
      expect.arrayContaining(['HOST', 'DATABASE_URL'].map((name) => ({ name, value: settings[name] }))),
    )
    expect((await configOf({})).clusters).toEqual([
      { name: settings.ETCDSCOPE_CLUSTER, kubernetes: { inCluster: true } },
    ])
  })
})

describe('the database size limit', () => {
  it.each([
    [{}, '15360MiB'],
    [{ persistence: { size: '1.5Ti', maxDatabasePercent: 50 } }, '786432MiB'],
    [{ persistence: { size: '10G' } }, '7152MiB'],
    [{ config: { retention: { maxDatabaseSize: '1GiB' } } }, '1GiB'],
    [postgresql, undefined],
  ])('is derived from %j as %s', async (values, limit) => {
    const { retention } = await configOf(values)
    expect([retention?.heartbeats, retention?.maxDatabaseSize]).toEqual(['7d', limit])
  })

  it.each(['20GiB', '22 GB', '1tb'])('is rejected if it is %s on a volume of 20Gi', async (maxDatabaseSize) => {
    await expect(configOf({ config: { retention: { maxDatabaseSize } } })).rejects.toThrow('does not fit on the volume')
  })

  it('also applies to a cluster with its own retention policy', async () => {
    const { clusters } = await configOf({ cluster: { settings: { retention: { events: '1d' } } } })
    expect(clusters?.[0]?.retention).toEqual({ events: '1d', maxDatabaseSize: '15360MiB' })
  })

  it('is omitted if retention is null, so that it can be set in the web UI', async () => {
    expect(await configOf({ config: { retention: null } })).not.toHaveProperty('retention')
  })
})

it('restarts Pods only for settings that are not reloaded', async () => {
  const checksumOf = async (values: object) => templateOf(await renderChart(values))?.metadata?.annotations
  const reloaded = {
    cluster: { settings: { redact: { keyPrefixes: ['/tokens/'] } } },
    config: {
      clusters: [{ name: 'other', endpoints: ['10.0.0.1'] }],
      alerts: { rules: [{ name: 'Rule' }], channels: [{ name: 'channel' }] },
      health: [{ group: 'example.com' }],
      profiles: [{ name: 'billing' }],
      retention: { events: '1d' },
    },
  }
  const before = await checksumOf({})
  expect(await checksumOf(reloaded)).toEqual(before)
  expect(await checksumOf({ config: { access: { openMetrics: true } } })).not.toEqual(before)
  expect(await checksumOf({ config: { alerts: { interval: '10s' } } })).not.toEqual(before)
})

it('copies alert rules to the configuration file unchanged, including templates and large numbers', async () => {
  const rules = [{ annotations: { summary: '{{ labels.member }}: on' }, thresholds: [{ value: 2_000_000_001 }] }]
  expect(parse(await configTextOf({ config: { alerts: { rules } } })).alerts).toEqual({ rules })
})

it('derives the external URL from the Ingress', async () => {
  const ingress = { enabled: true, host: 'tools.example', path: '/etcdscope/', tlsSecret: 'certificate' }
  expect(parse(await configTextOf({ ingress })).externalUrl).toBe('https://tools.example/etcdscope')
  const config = { externalUrl: 'https://other.example' }
  expect(parse(await configTextOf({ ingress, config })).externalUrl).toBe(config.externalUrl)
})

describe('the HTTPRoute', () => {
  const httpRoute = { enabled: true, host: 'etcd.example.com', parentRefs: [{ name: 'public', namespace: 'gateways' }] }

  it('leads to the port of the Service, and lets streams stay open', async () => {
    const manifests = await renderChart({ httpRoute, service: { port: 8080 } })
    expect(find(manifests, 'HTTPRoute').spec).toMatchObject({
      parentRefs: httpRoute.parentRefs,
      hostnames: ['etcd.example.com'],
      rules: [
        { timeouts: { request: '0s' }, backendRefs: [{ name: find(manifests, 'Service').metadata.name, port: 8080 }] },
      ],
    })
  })

  it('sets the external URL, beside that of an Ingress that it replaces', async () => {
    expect((await configOf({ httpRoute })).externalUrl).toEqual(['https://etcd.example.com'])
    const ingress = { enabled: true, host: 'old.example.com', tlsSecret: 'tls' }
    expect((await configOf({ httpRoute, ingress })).externalUrl).toEqual([
      'https://old.example.com',
      'https://etcd.example.com',
    ])
  })

  it('is rejected without a host or a Gateway', async () => {
    await expect(renderChart({ httpRoute: { ...httpRoute, host: '' } })).rejects.toThrow('needs httpRoute.host')
    await expect(renderChart({ httpRoute: { ...httpRoute, parentRefs: [] } })).rejects.toThrow('needs the Gateway')
  })

  it('needs no values, which an upgrade with --reuse-values lacks', async () => {
    expect(await renderChart({ httpRoute: null, extraObjects: null })).toEqual(await renderChart())
  })
})

it('keeps Argo CD from pruning or deleting the volume', async () => {
  const { annotations } = find(await renderChart(), 'PersistentVolumeClaim').metadata
  expect(annotations['argocd.argoproj.io/sync-options'].split(',')).toEqual(['Prune=false', 'Delete=false'])
})

it('adds containers after its own, and renders only the extra objects that are strings', async () => {
  const proxy = { name: 'proxy', image: 'proxy:1', restartPolicy: 'Always' }
  const secret = {
    apiVersion: 'external-secrets.io/v1',
    kind: 'ExternalSecret',
    metadata: { name: 'db' },
    spec: { target: { template: { data: { url: '{{ .url }}' } } } },
  }
  const manifests = await renderChart({
    extraInitContainers: [proxy],
    extraContainers: [{ name: 'agent', image: 'agent:1' }],
    extraObjects: [secret, 'apiVersion: v1\nkind: LimitRange\nmetadata:\n  name: {{ .Release.Name }}-limits'],
  })
  expect(templateOf(manifests)?.spec).toMatchObject({
    initContainers: [proxy],
    containers: [{ name: 'etcdscope' }, { name: 'agent' }],
  })
  expect(find(manifests, 'ExternalSecret')).toEqual(secret)
  expect(find(manifests, 'LimitRange').metadata.name).toBe('etcdscope-limits')
})

it('allows egress to a proxy on any port, and bypasses the proxy for the API server', async () => {
  const manifests = await renderChart({ proxy: { httpsProxy: 'http://proxy.example:9480', noProxy: ['.corp'] } })
  expect(find<V1NetworkPolicy>(manifests, 'NetworkPolicy').spec?.egress?.[0]?.ports).toContainEqual({ port: 9480 })
  expect(templateOf(manifests)?.spec?.containers[0]?.env?.slice(-2)).toEqual([
    { name: 'HTTPS_PROXY', value: 'http://proxy.example:9480' },
    { name: 'NO_PROXY', value: 'localhost,127.0.0.1,.svc,.cluster.local,$(KUBERNETES_SERVICE_HOST),.corp' },
  ])
})

it('allows connections to the port of Prometheus', async () => {
  const prometheus = { url: 'http://mimir.monitoring.svc:9009/prometheus', match: { job: 'kube-etcd' } }
  const manifests = await renderChart({ cluster: { settings: { prometheus } } })
  expect(find<V1NetworkPolicy>(manifests, 'NetworkPolicy').spec?.egress?.[0]?.ports).toContainEqual({ port: 9009 })
})

it('allows connections to the endpoints and metrics URLs of every cluster', async () => {
  const manifests = await renderChart({
    cluster: { ...etcd, settings: { metricsUrls: ['https://[fd00::1]:9979/metrics'] } },
    config: { clusters: [{ name: 'other', endpoints: 'http://a:4001,http://b:4002' }] },
  })
  expect(find<V1NetworkPolicy>(manifests, 'NetworkPolicy').spec?.egress?.[0]?.ports).toEqual(
    expect.arrayContaining([{ port: 9979 }, { port: 4001 }, { port: 4002 }]),
  )
})

it('renders an empty cluster list if the source is none and config.clusters is empty', async () => {
  expect(parse(await configTextOf({ cluster: { source: 'none' }, config: { clusters: [] } })).clusters).toEqual([])
})

it('allows reading Pod logs only in the listed namespaces, also with the etcd source', async () => {
  expect(JSON.stringify(await renderChart())).not.toContain('pods/log')
  const manifests = await renderChart({ cluster: etcd, rbac: { podLogNamespaces: ['kube-system'] } })
  const metadata = { name: 'etcdscope:etcdscope:logs', namespace: 'kube-system' }
  expect(manifests.filter(({ kind }) => kind.includes('Role'))).toMatchObject([
    {
      kind: 'Role',
      metadata,
      rules: [
        { resources: ['pods'], verbs: ['list'] },
        { resources: ['pods/log'], verbs: ['get'] },
      ],
    },
    { kind: 'RoleBinding', metadata, roleRef: { name: metadata.name }, subjects: [{ namespace: 'etcdscope' }] },
  ])
})

it('lets the env value override an environment variable that the chart sets', async () => {
  const env = [{ name: 'HOST', value: '0.0.0.0' }]
  const rendered = templateOf(await renderChart({ env }))?.spec?.containers[0]?.env
  expect(rendered?.filter(({ name }) => name === 'HOST')).toEqual(env)
})

it.each([
  [{ replicas: 2 }, /replicas/],
  [{ cluster: { source: 'kine' } }, /source/],
  [{ persistence: { size: '20GB' } }, /size/],
  [{ proxy: { httpsProxy: 'http://user:password@proxy.example' } }, /httpsProxy/],
  [{ replicaCount: 2 }, /More than one replica needs PostgreSQL/],
  [{ updateStrategy: 'RollingUpdate' }, /RollingUpdate needs PostgreSQL/],
  [{ postgresql: { existingSecret: 'database' } }, /PostgreSQL needs keys.existingSecret/],
  [{ cluster: { source: 'etcd' } }, /cluster.etcd.endpoints is empty/],
  [{ cluster: { etcd: etcd.etcd } }, /Set cluster.source to etcd/],
  [{ cluster: { source: 'none' } }, /config.clusters is missing/],
  [
    { ingress: { enabled: true, host: 'tools.example' }, config: { externalUrl: 'https://tools.example/etcdscope' } },
    /Set ingress.path/,
  ],
  [{ ingress: { enabled: true } }, /needs ingress.host/],
  [{ config: { databaseUrl: 'postgresql://db.example/etcdscope' } }, /Use postgresql.existingSecret instead/],
])('rejects %j', async (values, message) => {
  await expect(renderChart(values)).rejects.toThrow(message)
})

it.each([
  [{}, 6 * 3600],
  [{ startupTimeoutSeconds: 86_400 }, 86_400],
])('allows a long migration with %j', async (values, seconds) => {
  const { periodSeconds, failureThreshold } = templateOf(await renderChart(values)).spec.containers[0].startupProbe
  expect(periodSeconds * failureThreshold).toBe(seconds)
})

it('admits a load balancer only with the values from the manual', async () => {
  const [, example] = /```yaml\s+(networkPolicy:.*?)```/s.exec(readFileSync('docs/operations/kubernetes.md', 'utf8'))
  const networksOf = async (values: object) => {
    const manifests = await renderChart({ ingress: { enabled: true, host: 'etcdscope.example' }, ...values })
    return find(manifests, 'NetworkPolicy').spec.ingress[0].from.flatMap(({ ipBlock }) => ipBlock?.cidr ?? [])
  }
  expect(await networksOf({})).toEqual([])
  expect(await networksOf(parse(example))).toEqual(['35.191.0.0/16', '130.211.0.0/22'])
})
