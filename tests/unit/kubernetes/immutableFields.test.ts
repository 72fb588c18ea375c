import { expect, it } from 'vitest'
import { immutableFieldsRemark } from '@/lib/kubernetes/restore/immutableFields'

it.each<[string, object, object, RegExp | null]>([
  ['RoleBinding', { roleRef: { name: 'view' } }, { roleRef: { name: 'edit' } }, /^roleRef cannot .*only this object/],
  [
    'StatefulSet',
    { spec: { volumeClaimTemplates: [1] } },
    { spec: { volumeClaimTemplates: [2] } },
    /--cascade=orphan to keep its Pods/,
  ],
  ['PersistentVolumeClaim', { spec: { volumeName: 'a' } }, { spec: { volumeName: 'b' } }, /keep the claim as it is/],
  ['ConfigMap', { data: { a: '1' } }, { data: { a: '2' }, immutable: true }, /^data, immutable cannot/],
  ['ConfigMap', { data: { a: '1' } }, { data: { a: '2' } }, null],
  ['Pod', { spec: { containers: [{ image: 'a' }] } }, { spec: { containers: [{ image: 'b' }] } }, null],
  ['Deployment', { spec: { replicas: 1 } }, { spec: { replicas: 2 } }, null],
])('checks the immutable fields of a %s recorded as %j and now %j', (kind, recorded, live, remark) => {
  const actual = immutableFieldsRemark({ kind, ...recorded }, { kind, ...live })
  if (remark === null) expect(actual).toBeNull()
  else expect(actual).toMatch(remark)
})
