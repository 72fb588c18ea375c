// @module-tag kubectl

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { V1ClusterRole, V1ConfigMap, V1NetworkPolicy, V1Service, V1StatefulSet } from '@kubernetes/client-node'
import { describe, expect, it, onTestFinished } from 'vitest'
import { loadSettings } from '@/lib/config/loadSettings'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { smallCluster } from '../../support/apiserver/smallCluster'
import {
  kustomizeFolder as deploy,
  find,
  type Manifest,
  renderOverlay as render,
  renderManifests,
  schemaErrors,
} from '../../support/deploy/kubernetesManifests'
import { readRecordedLists } from '../../support/history/recordedHistory'
import { makeCertificates } from '../../support/network/certificates'
import { until } from '../../support/until'

/** Tests the manifests that `kubectl apply -k` renders from `deploy/kubernetes`. */

const monitoring = 'monitoring.coreos.com/v1'

const isAllowed = ({ rules }: V1ClusterRole, verb: string, group: string, resource: string, name?: string) =>
  (rules ?? []).some(
    (rule) =>
      rule.verbs.includes(verb) &&
      [group, '*'].some((one) => rule.apiGroups?.includes(one)) &&
      [resource, '*'].some((one) => rule.resources?.includes(one)) &&
      (rule.resourceNames === undefined || (name !== undefined && rule.resourceNames.includes(name))),
  )

describe('the manifests', () => {
  it('match the Kubernetes schemas in each overlay', async () => {
    const overlays = [[], ['without-secrets'], ['openshift'], ['etcd', 'openshift', 'monitoring']]
    const rendered = [
      ...(await Promise.all(overlays.map((one) => render(...one)))),
      await renderManifests(`${deploy}/example`),
    ]
    const manifests = rendered.flat().filter(({ apiVersion }) => apiVersion !== monitoring)
    expect(manifests.length).toBeGreaterThan(30)
    expect(schemaErrors(manifests)).toEqual([])

    const [broken] = structuredClone(manifests.filter(({ kind }) => kind === 'StatefulSet')) as [
      Manifest & V1StatefulSet,
    ]
    Object.assign(broken.spec?.template.spec?.containers[0]?.securityContext ?? {}, { readOnlyRootFileSystem: true })
    expect(schemaErrors([broken]).join()).toMatch(/readOnlyRootFileSystem\W+does not exist/)
  })

  it('contain valid settings', async () => {
    const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-example-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    const { caFile, clientCertFile, clientKeyFile } = await makeCertificates(folder)
    const written = readFileSync(`${deploy}/example/etcdscope.yaml`, 'utf8')
    // Replaces the files and the service account that exist only inside a Pod.
    const localConfig = written
      .replace('/etcd/ca.crt', caFile)
      .replace('/etcd/client.crt', clientCertFile)
      .replace('/etcd/client.key', clientKeyFile)
      .replace(/^ *kubernetes: .*$/m, '')
    writeFileSync(path.join(folder, 'etcdscope.yaml'), localConfig)
    const env = find<V1ConfigMap>(await renderManifests(`${deploy}/example`), 'ConfigMap').data ?? {}
    const settings = loadSettings({ ...env, ETCDSCOPE_CONFIG: path.join(folder, 'etcdscope.yaml') }, { cwd: folder })
    expect(settings).toMatchObject({
      host: '::',
      databaseUrl: 'file:/data/etcdscope.db',
      externalUrls: ['https://etcdscope.example'],
      access: { signIn: true },
    })
    expect(settings.clusters[0]?.endpoints).toHaveLength(3)
  })

  it('restrict the Pod and use consistent ports and labels', async () => {
    const manifests = await render('monitoring')
    const { spec: pod, metadata } = find<V1StatefulSet>(manifests, 'StatefulSet').spec?.template ?? {}
    const [container] = pod?.containers ?? []
    expect(pod?.securityContext).toMatchObject({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } })
    expect(container?.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      readOnlyRootFilesystem: true,
    })
    const ports = container?.ports?.map(({ name }) => name)
    for (const probe of [container?.startupProbe, container?.livenessProbe, container?.readinessProbe]) {
      expect(ports).toContain(probe?.httpGet?.port)
    }
    const service = find<V1Service>(manifests, 'Service')
    expect(metadata?.labels).toMatchObject(service.spec?.selector ?? { none: true })
    expect(ports).toContain(service.spec?.ports?.[0]?.targetPort)
    const monitor = find<{ spec: { selector: { matchLabels: object }; endpoints: { port: string }[] } }>(
      manifests,
      'ServiceMonitor',
    )
    expect(service.metadata?.labels).toMatchObject(monitor.spec.selector.matchLabels)
    expect(service.spec?.ports?.[0]?.name).toBe(monitor.spec.endpoints[0]?.port)
  })
})

describe('the NetworkPolicy', () => {
  const egressOf = async (...components: string[]) =>
    find<V1NetworkPolicy>(await render(...components), 'NetworkPolicy').spec?.egress?.flatMap(({ ports = [] }) =>
      ports.map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`),
    )

  it('allows mail, PostgreSQL, Alertmanager, OTLP, Dex, Keycloak and proxies on their default ports', async () => {
    const ports = [25, 465, 587, 5432, 6432, 9093, 4317, 4318, 5556, 8080, 8443, 3128, 8888]
    expect(await egressOf()).toEqual(expect.arrayContaining(ports.map((port) => `${port}/TCP`)))
  })

  it("allows OpenShift's DNS port", async () => {
    expect(await egressOf('openshift')).toEqual(expect.arrayContaining(['5353/UDP', '5353/TCP']))
  })
})

it('keeps the namespace label of alerts in the ServiceMonitor', async () => {
  expect(find(await render('monitoring'), 'ServiceMonitor')).toMatchObject({
    spec: { endpoints: [{ honorLabels: true }] },
  })
})

describe('the ClusterRole', () => {
  it('allows every request of the collector, and no writes', async () => {
    const role = find<V1ClusterRole>(await render(), 'ClusterRole')
    const server = await startApiserver(smallCluster())
    onTestFinished(() => server.stop())
    const recording = await createApiRecording(server.url)
    onTestFinished(() => recording.dispose())
    recording.start()
    await recording.recorded(server.model.head)
    // This list follows the first read. It is the only request within a namespace.
    await until('a read of one Pod', () => server.requests.some((request) => request.includes('/namespaces/shop/pods')))
    const requests = server.requests.map((request) => new URL(request, server.url))
    // Discovery and version requests are left out, because every account may make them.
    const resourceRequests = requests.filter(({ pathname }) => /^\/(api|apis\/[^/]+)\/[^/]+\/./.test(pathname))
    expect(resourceRequests.length).toBeGreaterThan(5)
    for (const { pathname, searchParams } of resourceRequests) {
      const [, root, ...rest] = pathname.replace(/\/namespaces\/[^/]+(?=\/)/, '').split('/')
      const group = root === 'apis' ? (rest.shift() ?? '') : ''
      const [, resource = '', name] = rest
      const verb = name !== undefined ? 'get' : searchParams.get('watch') === 'true' ? 'watch' : 'list'
      expect([pathname, verb, isAllowed(role, verb, group, resource, name)]).toEqual([pathname, verb, true])
    }
    for (const verb of ['create', 'update', 'patch', 'delete']) expect(isAllowed(role, verb, '', 'pods')).toBe(false)
    expect(isAllowed(role, 'get', '', 'nodes/proxy', 'node-1')).toBe(false)
  })

  it('allows all other built-in kinds when Secrets are excluded', async () => {
    const role = find<V1ClusterRole>(await render('without-secrets'), 'ClusterRole')
    const denied = [...Object.keys(readRecordedLists())].filter((listed) => {
      const parts = listed.split('/')
      return !isAllowed(role, 'watch', parts[1] === 'apis' ? (parts[2] ?? '') : '', parts.at(-1) ?? '')
    })
    expect(isAllowed(role, 'watch', 'storagemigration.k8s.io', 'storageversionmigrations')).toBe(true)
    expect(denied).toEqual([
      // This resource cannot be watched.
      '/api/v1/componentstatuses',
      '/api/v1/secrets',
      // These duplicate the Events of the core group.
      '/apis/events.k8s.io/v1/events',
      // This is a custom resource of the captured cluster.
      '/apis/db.acme.example/v1/databases',
    ])
  })
})
