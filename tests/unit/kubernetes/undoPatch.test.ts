import { expect, it } from 'vitest'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'
import { applyJsonPatch } from '../../support/kubernetes/applyJsonPatch'

/** tests/systems/changesByPeople.test.ts applies such patches to a real API server. */

const patchOf = (before: object, after: object, live: object) => {
  const { operations, conflicts } = undoPatch({ before: { ...before }, after: { ...after }, live: { ...live } })
  return { operations, conflicts }
}

it('removes a first label by its name, so that a later label does not make the patch fail', () => {
  const labelled = { metadata: { labels: { team: 'x' } } }
  expect(patchOf({ metadata: {} }, labelled, labelled).operations).toEqual([
    { op: 'test', path: '/metadata/labels/team', value: 'x' },
    { op: 'remove', path: '/metadata/labels/team' },
  ])
})

const target = (name: string, value: number) => [{ type: 'Resource', resource: { name, target: { value } } }]
const port = (port: number, name = 'http') => ({ name, port, protocol: 'TCP' })
const named = (names: string) => [...names].map((name) => ({ name }))
it.each([
  ['args', ['--workers', '4'], ['--workers', '8'], ['--workers', '8', '--retries', '4']],
  [
    'podSelector',
    { matchLabels: { app: 'a' } },
    { matchLabels: { app: 'a', tier: 'b' } },
    { matchLabels: { tier: 'b' } },
  ],
  ['metrics', target('cpu', 50), target('cpu', 90), target('memory', 90)],
  ['rules', [{ verbs: ['get'] }], [{ verbs: ['get'] }, { verbs: ['list'] }], [{ verbs: ['list'] }]],
  [
    'subjects',
    [{ kind: 'User', name: 'a' }],
    [{ kind: 'Group', name: 'a' }],
    [{ kind: 'Group', name: 'a' }, { name: 'b' }],
  ],
  ['httpGet', { port: 1, path: '/a' }, { port: 2, path: '/a' }, { port: 2, path: '/b' }],
  ['readinessProbe', { httpGet: { port: 1 } }, { grpc: { port: 1 } }, { tcpSocket: { port: 1 } }],
  // Only an Ingress is known to have one rule for each host.
  ['rules', [{ host: 'a' }], [{ host: 'a', to: 1 }], [{ host: 'a', to: 1 }, { host: 'b' }]],
  ['source', { type: 'Git', path: 'a' }, { type: 'Git', path: 'b' }, { type: 'Bucket', path: 'b' }],
  ['ports', [port(80)], [port(81)], [port(82, 'web')]],
  ['ports', [port(80), port(1, 'a')], [port(1, 'a')], [port(1, 'a'), port(81)]],
  ['env', named('AB'), named('A'), named('AA')],
  ['initContainers', named('ABC'), named('BAC'), named('BCA')],
  ['initContainers', named('ABC'), named('AC'), named('CA')],
])('does not merge two edits of %s: %j, %j, %j', (field, ...values) => {
  const [before, after, live] = values.map((value) => ({ [field]: value }))
  expect(patchOf(before, after, live)).toEqual({ operations: [], conflicts: [`/${field}`] })
})

it('does not merge two edits of one toleration', () => {
  const versions = [{}, { value: '1' }, { value: '1', effect: 'NoExecute' }]
  const [before, after, live] = versions.map((fields) => ({ tolerations: [{ key: 'a', ...fields }] }))
  expect(patchOf(before, after, live).conflicts).toEqual(['/tolerations/0'])
})

it('restores the order of a list, and keeps a later edit of an element', () => {
  const live = { initContainers: [{ name: 'B', image: 'new' }, { name: 'A' }] }
  const { operations } = patchOf({ initContainers: named('AB') }, { initContainers: named('BA') }, live)
  expect(applyJsonPatch(live, operations)).toEqual({ initContainers: live.initContainers.toReversed() })
})

it('removes a finalizer and keeps one that was added later', () => {
  const [before, after, live] = [['a'], ['a', 'b'], ['a', 'b', 'c']].map((finalizers) => ({ metadata: { finalizers } }))
  expect(applyJsonPatch(live, patchOf(before, after, live).operations).metadata.finalizers).toEqual(['a', 'c'])
})

it('reports a conflict if an element without a name was edited again', () => {
  expect(patchOf({ args: ['-v=1'] }, { args: ['-v=2'] }, { args: ['-v=3'] })).toEqual({
    operations: [],
    conflicts: ['/args'],
  })
})

it('has nothing to do if the change was already undone', () => {
  const before = { spec: { replicas: 1 } }
  expect(patchOf(before, { spec: { replicas: 2 } }, before)).toEqual({ operations: [], conflicts: [] })
})

const [httpGet, tcpSocket, exec] = [{ port: 80 }, { port: 81 }, { command: ['true'] }]
it.each([
  ['a removed structure was re-created', { httpGet }, undefined, { exec }],
  ['an added structure got another field', undefined, { httpGet }, { httpGet, initialDelaySeconds: 5 }],
  ['a replaced handler was replaced again', { httpGet }, { tcpSocket }, { exec }],
  ['a removed value has become a reference', { name: 'A', value: '1' }, { name: 'A' }, { name: 'A', valueFrom: {} }],
  ['a removed list was re-created', ['serve'], undefined, ['sleep', '1']],
])('reports a conflict if %s', (_case, before, after, live) => {
  expect(patchOf({ field: before }, { field: after }, { field: live })).toEqual({
    operations: [],
    conflicts: ['/field'],
  })
})

it.each([
  ['data', undefined],
  ['spec', {}],
])('restores a removed entry of %s beside an unrelated later one', (name, after) => {
  const { operations, conflicts } = patchOf({ [name]: { a: '1' } }, { [name]: after }, { [name]: { b: '2' } })
  expect([operations.at(-1), conflicts]).toEqual([{ op: 'add', path: `/${name}/a`, value: '1' }, []])
})

it.each([[{ a: '1' }], [['a']]])('leaves nothing empty behind when it removes the added %j', (data) => {
  const { operations } = patchOf({ spec: {} }, { spec: { data } }, { spec: { data } })
  expect(operations.at(-1)).toEqual({ op: 'remove', path: '/spec/data' })
})

it('combines edits of different labels, containers and variables of a custom resource', () => {
  const sample = (labels: object, web: object, proxy: object) => ({
    apiVersion: 'example.com/v1',
    metadata: { labels },
    spec: {
      containers: [
        { name: 'web', ...web },
        { name: 'proxy', ...proxy },
      ],
    },
  })
  const before = sample({ a: '1' }, { args: ['-v'], env: named('AB') }, {})
  const after = sample({}, { env: named('B') }, {})
  const live = sample({ b: '2' }, { image: 'web:2', env: named('BC') }, { args: ['-q'] })
  expect(applyJsonPatch(live, patchOf(before, after, live).operations)).toEqual(
    sample({ a: '1', b: '2' }, { args: ['-v'], image: 'web:2', env: named('ABC') }, { args: ['-q'] }),
  )
})
