import { expect, it } from 'vitest'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'

/** tests/systems/changesByPeople.test.ts applies such patches to a real API server. */

const patchOf = (before: object, after: object, live: object) =>
  undoPatch({ before: { ...before }, after: { ...after }, live: { ...live } })

it('removes a first label by its name, so that a later label does not make the patch fail', () => {
  const labelled = { metadata: { labels: { team: 'x' } } }
  expect(patchOf({ metadata: {} }, labelled, labelled).operations).toEqual([
    { op: 'test', path: '/metadata/labels/team', value: 'x' },
    { op: 'remove', path: '/metadata/labels/team' },
  ])
})

it('removes an appended rule and keeps one that was appended later', () => {
  const [pods, secrets, services] = ['pods', 'secrets', 'services'].map((one) => ({ resources: [one] }))
  expect(patchOf({ rules: [pods] }, { rules: [pods, secrets] }, { rules: [pods, secrets, services] })).toEqual({
    operations: [
      { op: 'test', path: '/rules/1', value: secrets },
      { op: 'remove', path: '/rules/1' },
    ],
    conflicts: [],
  })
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
