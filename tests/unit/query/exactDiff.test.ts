import { describe, expect, it } from 'vitest'
import { prepareFields } from '@/app/_screens/history/change/prepareFields'
import { widensAccess } from '@/lib/alerts/evaluation/rbacWidening'
import { objectMessageSummary, plainMessageSummary } from '@/lib/applications/messageSummary'
import { plainUpdate } from '@/lib/applications/plainSummary'
import { diffJson } from '@/lib/core/json/diffJson'
import { differsAt, readingsOf } from '@/lib/core/json/matchPath'
import { readObjectChange } from '@/lib/explain/lastBreak'
import { isReverted } from '@/lib/explain/suspects'
import { mostImportantFirst, ranks } from '@/lib/format/operationOrder'
import { structuralDiff } from '@/lib/history/values/structuralDiff'
import { changedPaths, heartbeatMatcher } from '@/lib/kubernetes/describe/changedPaths'
import { changeOfObject } from '@/lib/kubernetes/describe/objectChange'
import { updateSummary } from '@/lib/kubernetes/describe/objectSummary'
import { updateMarks } from '@/lib/kubernetes/describe/updateMarks'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'
import { epochHistory } from '@/lib/query/restore/epochHistory'
import { editAtRandom, isDistinct } from '../../support/generators/randomEdits'
import { seededRandom } from '../../support/generators/seededRandom'
import { readRecordedLists } from '../../support/history/recordedHistory'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'
import { applyJsonPatch } from '../../support/kubernetes/applyJsonPatch'
import { stored } from '../../support/redactedText'

/** Replays the changes from their indexes and values alone. */
function applied(value, changes, depth = 0) {
  const own = changes.find(({ steps, order }) => steps.length === depth && order === undefined)
  if (own !== undefined || changes.length === 0) return own ? own.after : value
  const below = (isAt) => changes.filter(({ steps }) => steps.length > depth && isAt(steps[depth]))
  if (!Array.isArray(value)) {
    const names = new Set([...Object.keys(value), ...changes.map(({ steps }) => steps[depth])])
    const fields = [...names].map((name) => [
      name,
      applied(
        value[name],
        below((step) => step === name),
        depth + 1,
      ),
    ])
    return Object.fromEntries(fields.filter(([, field]) => field !== undefined))
  }
  const order = changes.find(({ steps }) => steps.length === depth)?.order ?? [...value.keys()]
  const list = order
    .map((at) =>
      applied(
        value[at],
        below(({ oldIndex }) => oldIndex === at),
        depth + 1,
      ),
    )
    .filter((item) => item !== undefined)
  for (const { steps, after } of below(({ oldIndex }) => oldIndex === -1)) list.splice(steps[depth].newIndex, 0, after)
  return list
}

describe.each([1, 2, 3])('random edits of the recorded objects (seed %i)', (seed) => {
  const kinds = Object.values(readRecordedLists()).filter(({ items }) => items.length > 0)
  const random = seededRandom(seed)
  const cases = Array.from({ length: 1_500 }, () => {
    const { items } = kinds[Math.floor(random() * kinds.length)]
    const { metadata: _metadata, status, ...content } = items[Math.floor(random() * items.length)]
    // An undo leaves the status alone, but its lists are good cases too.
    const before = { metadata: {}, spec: { ...content, state: status ?? {} } }
    const after = structuredClone(before)
    const edits = Array.from({ length: 1 + Math.floor(random() * 3) }, () => editAtRandom(random, after.spec))
    return { before, after, edits, changes: diffJson(before, after, { limit: 2_000 }) }
  })

  it('gives the new value when the diff is applied to the old one', () => {
    for (const { before, after, changes } of cases) expect(applied(before, changes)).toEqual(after)
  })

  it('reports one edit of a list as one entry, which has only the touched element', () => {
    const single = cases.filter(({ edits: [edit, other] }) => !other && edit.list && isDistinct(edit.list))
    expect(single.length).toBeGreaterThan(150)
    for (const {
      edits: [{ kind, element }],
      changes,
    } of single) {
      expect(changes).toHaveLength(1)
      if (kind === 'move') expect(changes[0].order).toBeDefined()
      else
        expect([changes[0].before, changes[0].after]).toEqual(
          kind === 'insert' ? [undefined, element] : [element, undefined],
        )
    }
  })

  it('restores the old value with the undo patch', () => {
    for (const { before, after } of cases) {
      const { operations, conflicts } = undoPatch({ before, after, live: after })
      expect([applyJsonPatch(after, operations), conflicts]).toEqual([before, []])
    }
  })

  it('prints paths that select their own change in a rule and in a heartbeat', () => {
    for (const { before, after } of cases) {
      for (const { path } of structuralDiff(before, after))
        expect(
          readingsOf(path).some((steps) => differsAt(before, after, steps)),
          path,
        ).toBe(true)
      const change = changeOfObject(before, after)
      const fields = changedPaths(change)
      if (fields !== null) expect(heartbeatMatcher([{ manager: 'm', fields }])('m', change), `${fields}`).toBe(true)
    }
  })
})

const summaryOf = (before, after) => updateSummary(String(after.kind), changeOfObject(before, after), after, before)
const ingress = (...hosts: string[]) => ({
  kind: 'Ingress',
  spec: {
    rules: hosts.map((host) => ({ host: `${host}.example.com`, http: { paths: [{ path: '/', backend: 'web' }] } })),
  },
})
const alerts = (...rules: string[][]) => ({
  kind: 'PrometheusRule',
  spec: { rules: rules.map(([alert, expr]) => ({ alert, expr, for: '15m', annotations: { summary: alert } })) },
})
const pod = (container: object) => ({ kind: 'Pod', spec: { containers: [{ name: 'main', ...container }] } })
const role = (...rules: string[]) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'Role',
  rules: rules.map((rule) => {
    const [verbs, resources, resourceNames] = rule.split(' ').map((list) => list.split(','))
    return { apiGroups: [''], verbs, resources, resourceNames }
  }),
})
const flags = (json: object) => ({ kind: 'ConfigMap', data: { 'flags.json': JSON.stringify(json) } })
const digest = (tag: string, digit: string) => ({ image: `example.com/web:${tag}@sha256:${digit.repeat(64)}` })

it.each([
  ['rules[a.example.com] removed', ingress('a', 'b', 'c'), ingress('b', 'c')],
  ['rules[0].host a.example.com → d.example.com', ingress('a', 'b'), ingress('d', 'b')],
  ['spec.rules reordered', ingress('a', 'b', 'c'), ingress('c', 'a', 'b')],
  ['rules[Down] removed, rules[Slow].expr 2 → 3', alerts(['Down', '1'], ['Slow', '2']), alerts(['Slow', '3'])],
  [
    'rules[Down] removed, rules[Full] added',
    alerts(['Down', '1'], ['Slow', '2']),
    alerts(['Full', '9'], ['Slow', '2']),
  ],
  ['main args[--debug] added', pod({ args: ['--tls=true'] }), pod({ args: ['--debug', '--tls=true'] })],
  [
    'main args[--a] removed, main args[1] --v=1 → --v=2',
    pod({ args: ['--a', '--b', '--v=1'] }),
    pod({ args: ['--b', '--v=2'] }),
  ],
  ['main args[--list] added', pod({ args: ['--a'] }), pod({ args: [`--list=${'x,'.repeat(60)}`, '--a'] })],
  ['main args[--pin] added, main args[1] added', pod({ args: [] }), pod({ args: ['--pin', '482913'] })],
  [
    'main ports[0].containerPort 80 → 81',
    pod({ ports: [{ containerPort: 80 }] }),
    pod({ ports: [{ containerPort: 81 }] }),
  ],
  ['env MODE of main added', pod({}), pod({ env: [{ name: 'MODE', value: 'fast' }] })],
  ['image main: v1 → v2', pod(digest('v1', 'a')), pod(digest('v2', 'b'))],
  ['key flags.json: beta false → true', flags({ beta: false, size: 1 }), flags({ size: 1, beta: true })],
  [
    'no longer allows delete on [configmaps secrets]',
    role('get,list,delete configmaps,secrets'),
    role('get,list configmaps,secrets'),
  ],
  ['allows get on pods/status', role('get pods'), role('get pods,pods/status')],
  ['no longer allows * on pods, still allows get on pods', role('* pods'), role('get pods')],
  ['allows * on pods', role('get pods'), role('* pods')],
  ['allows get on secrets', role('get secrets *'), role('get secrets')],
  ['allows get on secrets named [b c]', role('get secrets a'), role('get secrets a,b,c')],
  ['rules rewritten with the same permissions', role('get,list pods'), role('list pods', 'get pods')],
])('summarizes an edit as "%s"', (summary, before, after) => expect(summaryOf(before, after)).toBe(summary))

it('compares whole rules if a role stands for too many permissions', () => {
  const many = (name: string) => Array.from({ length: 300 }, (_, at) => `${name}${at}`).join()
  expect(summaryOf(role(), role(`${many('v')} ${many('r')} ${many('n')}`))).toMatch(/^allows \[v0 v1/)
})

it('keeps the content of an element out of a message', () => {
  expect(objectMessageSummary(ingress('plum', 'pear'), ingress('pear'))).toBe('rules[…] removed')
  expect(objectMessageSummary(flags({ mode: 'plum' }), flags({ mode: 'pear' }))).toBe('key flags.json: mode changed')
  const [before, after] = [['plum', 'pear'], ['pear']].map((list) => Buffer.from(JSON.stringify({ list })))
  expect(plainMessageSummary('/app/fruit', before, after)).toBe('list[…] removed')
  expect(plainUpdate(before, after).summary).toBe('list[plum] removed')
  expect(plainUpdate(stored(before, '/app/passwords'), stored(after, '/app/passwords')).summary).toBe('list[…] removed')
})

it('aligns large lists, also beyond the limit of the library', () => {
  const random = seededRandom(5)
  const before = Array.from({ length: 20_000 }, (_, at) => ({ at }))
  const diffTo = (after) => diffJson(before, after, { limit: 50_000 })
  expect(diffTo(before.toSpliced(9, 1).toSpliced(15_000, 0, { at: -1 }))).toHaveLength(2)
  expect(diffTo(before.filter(({ at }) => at % 10 !== 0))).toHaveLength(2_000)
  expect(diffTo(before.toSorted(() => random() - 0.5))).toHaveLength(1)
})

describe('a field path', () => {
  const object = (image: string, more = {}) => ({
    $schema: image,
    metadata: { annotations: { 'example.com/image': image } },
    spec: {
      replicas: 1,
      containers: [
        { name: 'side', image: 's' },
        { name: 'main', image, ...more },
      ],
    },
    status: { conditions: [{ type: 'Ready', message: image }] },
  })
  const fires = (path: string, after) => readingsOf(path).some((steps) => differsAt(object('a'), after, steps))

  it.each([
    'spec.containers[*].image',
    'spec.containers[].image',
    'spec.containers[1].image',
    'spec.containers.image',
    '.spec.containers[name=main].image',
    '{.spec.containers[?(@.name=="main")].image}',
    '/spec/containers/1/image',
    'status.conditions[type=Ready].message',
    'metadata.annotations["example.com/image"]',
    "metadata.annotations['example.com/image']",
    'metadata.annotations.example.com/image',
    '/metadata/annotations/example.com~1image',
    '$schema',
  ])('%s matches only its field', (path) => {
    expect([fires(path, object('b')), fires(path, object('a', { args: ['x'] }))]).toEqual([true, false])
  })

  it.each([
    'spec.containers[0].image',
    'spec.containers[name=side]',
    'spec.replicas',
    'spec.containers[order]',
    'spec.absent',
  ])('%s does not match another field', (path) =>
    expect([readingsOf(path).length, fires(path, object('b'))]).toEqual([1, false]),
  )
})

it('does not undo the removal of an element without a key after edits of the others', () => {
  const [before, after] = [alerts(['A', '1'], ['B', '2'], ['C', '3']), alerts(['A', '1'], ['C', '3'])]
  const live = alerts(['New', '0'], ['A', '1'], ['C', '4'])
  expect(undoPatch({ before, after, live }).conflicts).toEqual([expect.stringMatching(/\/rules$/)])
})

it('does not merge two edits of one rule into a permission that never existed', () => {
  const [before, after, live] = [role('get,delete pods'), role('get pods'), role('get pods,secrets')]
  expect(undoPatch({ before, after, live })).toMatchObject({ operations: [], conflicts: ['/rules'] })
})

it.each([
  ['someone put the old value back beside the new one', ['a'], ['b'], ['b', 'a']],
  ['another value was appended', ['a', 'b'], ['a'], ['a', 'c']],
  ['another element was appended', [{ p: 1 }, { s: 2 }], [{ p: 1 }], [{ p: 1 }, { d: 3 }]],
])('reports a conflict for a list without a key after %s', (_what, ...lists) => {
  const [before, after, live] = lists.map((list) => ({ list }))
  expect(undoPatch({ before, after, live })).toMatchObject({ operations: [], conflicts: ['/list'] })
})

it('does not take an edit for reverted because a later insertion shifted its element', async () => {
  const script = scriptedWrites(Date.parse('2026-12-31T00:00:00Z'))
  const [key, writer] = ['/registry/networkpolicies/shop/web', { manager: 'kubectl-edit' }]
  const policy = (...ports: number[]) => ({ spec: { ingress: ports.map((port) => ({ to: `port-${port}` })) } })
  script.create(key, { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', ...policy(80, 90) }, writer)
  for (const ports of [
    [80, 91],
    [70, 80, 91],
    [70, 80, 90],
  ])
    script.patch(key, policy(...ports), writer)
  const cluster = await replayedCluster({ ...script, audit: undefined, rules: [] })
  await cluster.runUntil(script.atMs + 1_000)
  const row = await cluster.reader.cluster('prod')
  const history = epochHistory({ reader: cluster.reader, nowMs: cluster.nowMs(), version: '' }, row, Buffer.from(key))
  const [restored, shifted, edit] = (await cluster.changes()).map(({ revision }) => BigInt(revision))
  const change = await readObjectChange(history, await history.rowAt(key, edit))
  expect([await isReverted(history, change, shifted), await isReverted(history, change, restored)]).toEqual([
    false,
    true,
  ])
})

it('marks a summary that names the elements of a removed list, so that a later redaction rule masks it', () => {
  const change = changeOfObject({ spec: { users: [{ name: 'ada' }] } }, { spec: {} })
  expect(updateMarks('Sample', change).marks).toContain('value-removed')
})

it('does not quote a value in a JSON document whose meaning is in another field', () => {
  const [before, after] = ['plum', 'pear'].map((Value) => flags([{ Name: 'DB_PASSWORD', Value }]))
  const sealed = (object) => JSON.parse(String(stored(object)))
  expect(summaryOf(sealed(before), sealed(after))).toBe('key flags.json: [0].Value changed')
})

it.each([
  [['spec.checks[*].t'], true, true],
  [['spec.checks[0].t', 'spec.checks[1].t'], true, true],
  [['spec.checks[*].t'], false, false],
])('matches a rolling list with the heartbeat %j (ok: %s)', (fields, ok, expected) => {
  const [first, second] = [1, 2].map((t) => ({ t, ok: true }))
  const change = changeOfObject({ spec: { checks: [first, second] } }, { spec: { checks: [second, { t: 3, ok }] } })
  expect(heartbeatMatcher([{ manager: 'm', fields }])('m', change)).toBe(expected)
})

it('aligns a window that moved beyond the limit of the library', () => {
  const window = (start: number) => Array.from({ length: 1_000 }, (_, at) => start + at)
  expect(structuralDiff(window(0), window(101)).filter(({ op }) => op === 'replace')).toEqual([])
})

it('does not report the narrowing of a large role as a grant', () => {
  const large = (count: number) => role(`get ${Array.from({ length: count }, (_, at) => `r${at}`)}`)
  expect([widensAccess(large(5_000), large(2_500)), widensAccess(large(60_000), large(60_000))]).toEqual([false, false])
  expect([widensAccess(large(2_500), large(5_000)), widensAccess(large(60_000), large(60_001))]).toEqual([true, true])
})

it('folds the annotation of kubectl in the panel, unless nothing else changed', () => {
  const applied = (copy: string, replicas: number) => ({
    metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': copy } },
    spec: { replicas },
  })
  const pathsOf = (before, after) => prepareFields(structuralDiff(before, after)).fields.map(({ path }) => path)
  expect(pathsOf(applied('2', 2), applied('3', 3))).toEqual(['spec.replicas'])
  expect(pathsOf({ metadata: {}, spec: { replicas: 2 } }, applied('3', 3))).toEqual(['spec.replicas'])
  expect(pathsOf(applied('2', 3), applied('3', 3))).toEqual([expect.stringContaining('last-applied')])
})

it('finds the removal of an alert by its name, but not by the name of an untouched one', async () => {
  const script = scriptedWrites(Date.parse('2026-12-31T00:00:00Z'))
  const [key, writer] = ['/registry/monitoring.coreos.com/prometheusrules/shop/all', { manager: 'kubectl-edit' }]
  const [a, b, c] = [
    ['Alpha', '1'],
    ['Beta', '2'],
    ['Gamma', '3'],
  ]
  script.create(key, { apiVersion: 'monitoring.coreos.com/v1', ...alerts(a, b, c) }, writer)
  for (const rules of [
    [b, c],
    [c, b],
    [c, ['Beta', '4']],
  ])
    script.patch(key, { spec: alerts(...rules).spec }, writer)
  const cluster = await replayedCluster({ ...script, audit: undefined, rules: [] })
  await cluster.runUntil(script.atMs + 1_000)
  const found = async (q: string) => (await cluster.changes({ q, op: 'update' })).map(({ summary }) => summary)
  expect([await found('Alpha'), await found('Beta'), await found('Gamma')]).toEqual([
    ['rules[Alpha] removed'],
    ['rules[Beta].expr 2 → 4'],
    [],
  ])
})

it('names access first, then one object of each kind, and labels and hooks last', () => {
  const changes = [
    'hook roles',
    'edit configmaps',
    'labels services',
    'edit configmaps',
    'edit jobs',
    'access networkpolicies',
  ]
  const items = changes.map((one) => ({ one, rank: ranks.indexOf(one.split(' ')[0]) }))
  expect(
    mostImportantFirst(
      items,
      (item) => item,
      ({ one }) => one,
    ).map(({ one }) => one),
  ).toEqual([5, 1, 4, 3, 2, 0].map((at) => changes[at]))
})
