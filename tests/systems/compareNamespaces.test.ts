// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

const labels = { app: 'web' }
const pod = { containers: [{ name: 'web', image: 'web:1' }], initContainers: [{ name: 'init', image: 'web:1' }] }
const storage = { accessModes: ['ReadWriteOnce'], storageClassName: '' }

function objectsOf(namespace: string) {
  const annotations = { 'meta.helm.sh/release-namespace': namespace }
  const object = (kind: string, rest: object, apiVersion = 'v1') => ({
    apiVersion,
    kind,
    metadata: { name: 'web', namespace, labels, annotations },
    ...rest,
  })
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `disk-${namespace}` },
      spec: { ...storage, capacity: { storage: '1Gi' }, hostPath: { path: '/data' } },
    },
    object('ServiceAccount', {}),
    object('ConfigMap', { data: { PROFILE: 'default', db: `db.${namespace}.svc.cluster.local:5432` } }),
    object('Secret', { stringData: { password: 'correct horse' } }),
    object('Service', { spec: { type: 'NodePort', selector: labels, ports: [{ port: 80 }] } }),
    object('PersistentVolumeClaim', { spec: { ...storage, resources: { requests: { storage: '1Gi' } } } }),
    object('Pod', { spec: { ...pod, serviceAccountName: 'web' } }),
    object('Job', { spec: { template: { spec: { ...pod, restartPolicy: 'Never' } } } }, 'batch/v1'),
    object(
      'Deployment',
      { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } } },
      'apps/v1',
    ),
    object(
      'RoleBinding',
      {
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
        subjects: [{ kind: 'ServiceAccount', name: 'web', namespace }],
      },
      'rbac.authorization.k8s.io/v1',
    ),
  ]
}

it('finds nothing between equal namespaces, and then each edit with its values', { timeout: 400_000 }, async () => {
  const plane = await startControlPlane()
  onTestFinished(() => plane.stop())
  const kubectl = (line: string) => plane.kubectl(line.split(' '))
  for (const namespace of ['staging', 'production']) {
    await plane.kubectl(
      ['apply', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objectsOf(namespace) }),
    )
    await kubectl(`wait -n ${namespace} pvc/web --for=jsonpath={.status.phase}=Bound --timeout=120s`)
    await kubectl(`wait -n ${namespace} cm/kube-root-ca.crt sa/default --for=create --timeout=120s`)
  }
  expect(await kubectl('get pod web -n staging -o json')).toMatch(/kube-api-access-\w{5}/)
  const file = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const { endpoints, certificates } = plane.etcd
  const clusters = [
    { name: 'direct', endpoints, tls: { caFile: certificates.caFile } },
    { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  writeFileSync(file, JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file })
  onTestFinished(() => product.dispose())
  const compare = (cluster: string, ...more: string[]) =>
    runCli([
      ...`compare -c ${cluster} -n staging --with-namespace production --server ${product.address}`.split(' '),
      ...more,
    ])
  for (const { name } of clusters) {
    const state = async () => (await (await fetch(`${product.address}/api/v1/clusters/${name}`)).json()).state
    await until(`${name} to be live`, async () => (await state()) === 'live')
    await expect.poll(() => compare(name), { timeout: 30_000, interval: 1000 }).toMatchObject({ out: '', code: 0 })
    expect(await compare(name, '--all')).toMatchObject({ out: expect.stringContaining("namespace's name"), code: 1 })
  }

  await kubectl('label -n production secret/web rotate=true')
  await kubectl('label namespace/production pod-security.kubernetes.io/warn=restricted')
  await kubectl('set image -n production pod/web web=web:2')
  for (const namespace of ['staging', 'production'])
    await kubectl(`patch -n ${namespace} cm/web -p {"data":{"PROFILE":"${namespace}"}}`)
  for (const { name } of clusters) {
    const fields = async () =>
      (await compare(name, '--json')).out
        .split('\n')
        .filter(Boolean)
        .flatMap((line) => JSON.parse(line).fields ?? [])
    await expect.poll(fields, { timeout: 60_000, interval: 1000 }).toEqual([
      { path: 'data.PROFILE', from: 'staging', to: 'production' },
      { path: 'metadata.labels.pod-security.kubernetes.io/warn', from: null, to: 'restricted' },
      { path: 'containers[web].image', from: 'web:1', to: 'web:2' },
      { path: 'metadata.labels.rotate', from: null, to: 'true' },
    ])
    const { out, code } = await compare(name)
    expect([out.trim().split('\n').length, code]).toEqual([5, 1])
  }
})
