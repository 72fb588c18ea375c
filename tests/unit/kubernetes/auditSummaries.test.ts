import { expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { readFingerprint } from '@/lib/kubernetes/redact/fingerprint'

function describeWrite(key: string, before: string | null, after: string | null, previousFingerprint = null) {
  return createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 7) }).describe({
    op: after === null ? 'delete' : 'put',
    key: Buffer.from(`/registry/${key}`),
    value: Buffer.from(after ?? ''),
    created: before === null,
    leaseId: 0n,
    previous: before === null ? null : Buffer.from(before),
    previousFingerprint,
  })
}

const rbac = (kind: string, content: object) =>
  JSON.stringify({ apiVersion: 'rbac.authorization.k8s.io/v1', kind, metadata: { name: 'a' }, ...content })
const binding = (...subjects: object[]) =>
  rbac('RoleBinding', { roleRef: { kind: 'ClusterRole', name: 'admin' }, subjects })
const role = (...rules: object[]) => rbac('Role', { rules })
const eve = { kind: 'User', name: 'eve' }
const account = { kind: 'ServiceAccount', namespace: 'ci', name: 'deploy' }
const shell = { verbs: ['get', 'create'], apiGroups: [''], resources: ['pods', 'pods/exec'] }

it.each([
  [null, binding(eve), 'created, grants ClusterRole admin to User eve'],
  [binding(eve), binding(account, eve), 'grants ClusterRole admin to ServiceAccount ci/deploy'],
  [binding(account, eve), binding(account), 'revokes ClusterRole admin from User eve'],
  [binding(eve), null, 'deleted, revokes ClusterRole admin from User eve'],
  [role(), role(shell), 'allows [get create] on [pods pods/exec]'],
  [role(shell), role(), 'no longer allows [get create] on [pods pods/exec]'],
])('an RBAC summary names what is granted or revoked (%#)', (before, after, summary) => {
  expect(describeWrite('rolebindings/shop/a', before, after).summary).toBe(summary)
})

it('detects a change in the last digit of a 64-bit integer', () => {
  const pager = (room: string) =>
    `{"apiVersion":"bakery.example/v1","kind":"Pager","metadata":{"name":"a"},"spec":{"room":${room}}}`
  expect(
    describeWrite('bakery.example/pagers/shop/a', pager('1234567890123456789'), pager('1234567890123456790')),
  ).toMatchObject({ significance: 'spec', summary: 'room 1234567890123456789 → 1234567890123456790' })
})

it("keeps a Secret's type and labels, and only the annotations that cannot contain its data", () => {
  const labels = { app: 'shop' }
  const kept = { 'meta.helm.sh/release-name': 'shop' }
  const metadata = { name: 'a', labels, annotations: { ...kept, 'kapp.k14s.io/original': 'c4n4ry' } }
  const secret = JSON.stringify({ apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata })
  expect(readFingerprint(describeWrite('secrets/shop/a', null, secret).fingerprint).secret).toEqual({
    type: 'kubernetes.io/tls',
    metadata: { labels, annotations: kept },
  })
})

it.each([
  ['a label', { a: '2' }, 'eA==', 'labeller'],
  ['an entry', { a: '1' }, 'eQ==', 'rotator'],
  ['neither', {}, 'eA==', null],
])(
  'attributes a Secret write to the manager that set %s when two wrote in the same second',
  (_, labels, key, manager) => {
    const entry = (manager: string, fieldsV1: object) => ({ manager, time: '2026-01-05T09:00:00Z', fieldsV1 })
    const managedFields = [
      entry('labeller', { 'f:metadata': { 'f:labels': { '.': {}, 'f:a': {} } } }),
      // `rotator` created the labels map, but `labeller` has since taken over its last label.
      entry('rotator', { 'f:data': { '.': {}, 'f:key': {} }, 'f:metadata': { 'f:labels': {} } }),
    ]
    const secret = (labels: object, key: string) =>
      JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { labels, managedFields }, data: { key } })
    const { fingerprint } = describeWrite('secrets/shop/a', null, secret({ a: '1' }, 'eA=='))
    expect(describeWrite('secrets/shop/a', '', secret(labels, key), fingerprint).manager).toBe(manager)
  },
)
