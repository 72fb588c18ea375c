import { expect, it } from 'vitest'
import { requiredObjectsOf } from '@/lib/kubernetes/restore/requiredObjects'

const pod = {
  serviceAccountName: 'runner',
  imagePullSecrets: [{ name: 'pull' }],
  initContainers: [{ env: [{ name: 'a', valueFrom: { configMapKeyRef: { name: 'one', key: 'a' } } }] }],
  containers: [
    {
      env: [
        { name: 'configMapRef', value: 'x' },
        { name: 'b', valueFrom: { secretKeyRef: { name: 'two', key: 'b' } } },
      ],
      envFrom: [{ configMapRef: { name: 'three' } }, { secretRef: { name: 'four' } }],
    },
  ],
  volumes: [
    { configMap: { name: 'five' } },
    { secret: { secretName: 'six' } },
    { projected: { sources: [{ secret: { name: 'seven' } }, { configMap: { name: 'eight' } }] } },
    { persistentVolumeClaim: { claimName: 'disk' } },
    { emptyDir: {} },
  ],
}
const requiredByPod = [
  'configmaps/eight',
  'configmaps/five',
  'configmaps/one',
  'configmaps/three',
  'persistentvolumeclaims/disk',
  'secrets/four',
  'secrets/pull',
  'secrets/seven',
  'secrets/six',
  'secrets/two',
  'serviceaccounts/runner',
]

it.each<[string, object, readonly string[]]>([
  ['Pod', { spec: pod }, requiredByPod],
  ['Deployment', { spec: { template: { spec: pod } } }, requiredByPod],
  ['CronJob', { spec: { jobTemplate: { spec: { template: { spec: pod } } } } }, requiredByPod],
  ['PodTemplate', { template: { spec: pod } }, requiredByPod],
  [
    'StatefulSet',
    { metadata: { name: 'db' }, spec: { volumeClaimTemplates: [{ metadata: { name: 'data' } }] } },
    ['persistentvolumeclaims/data-db-#'],
  ],
  ['ServiceAccount', { imagePullSecrets: [{ name: 'pull' }], secrets: [{ name: 'token' }] }, ['secrets/pull']],
  ['Ingress', { spec: { tls: [{ secretName: 'certificate' }] } }, ['secrets/certificate']],
  ['ConfigMap', { data: { secretName: 'text' } }, []],
])('lists the objects that a %s requires', (kind, object, expected) => {
  expect([...requiredObjectsOf({ kind, ...object })].sort()).toEqual(expected)
})
