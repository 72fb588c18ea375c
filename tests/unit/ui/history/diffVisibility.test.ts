// @module-tag slow

import { expect, it } from 'vitest'
import { prepareFields } from '@/app/_screens/history/change/prepareFields'
import { prepareDiffItems } from '@/app/_screens/history/object/prepareFolds'
import { parseUnified } from '@/app/_screens/history/object/prepareLines'
import { printYaml } from '@/lib/core/text/printYaml'
import { withBinaryDescribed } from '@/lib/format/binaryData'
import { presentValue } from '@/lib/kubernetes/decode/presentValue'
import { diff } from '@/lib/query/values/diff'
import { seededRandom } from '../../../support/generators/seededRandom'
import { readRecordedLists } from '../../../support/history/recordedHistory'
import { change, testDatabase } from '../../store/testDatabase'

/** Edits real objects at random. The line diff and the list of fields must both show each edit. */

type Json = Record<string, unknown>
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'
const random = seededRandom(47)
const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]

function userFieldsOf(object: Json): Json {
  const { status, ...rest } = structuredClone(object)
  for (const name of ['generation', 'managedFields', 'resourceVersion', 'selfLink']) delete rest.metadata[name]
  delete rest.metadata.annotations?.[lastApplied]
  return rest
}

const fixedFields = new Set([
  'apiVersion',
  'kind',
  'metadata',
  'status',
  'managedFields',
  'resourceVersion',
  'generation',
  lastApplied,
])

/** Lists every field that a user can edit, as its parent and its name. */
function fieldsIn(parent: Json): [Json, string][] {
  return Object.entries(parent).flatMap(([name, value]): [Json, string][] => {
    const inner = typeof value === 'object' && value !== null ? fieldsIn(value) : []
    return name === 'metadata' ? inner : fixedFields.has(name) ? [] : [[parent, name], ...inner]
  })
}

function edit(object: Json): void {
  const all = fieldsIn(object)
  // Top-level fields are edited more often, because they are next to the sections that the diff collapses.
  const sections = all.filter(([parent]) => parent === object)
  const [parent, name] = pick(sections.length > 0 && random() < 0.3 ? sections : all)
  const value = parent[name]
  pick([
    () => (Array.isArray(parent) ? parent.splice(Number(name), 1) : delete parent[name]),
    () => Object.assign(parent, { [name]: Array.isArray(value) ? value.toReversed() : JSON.stringify(value) }),
    () => Object.assign(parent, { [name]: `${value}\n\nstatus:\n  managedFields: x` }),
    () => Object.assign(object, { spec: { ...object.spec, ...object.status } }),
  ])()
}

/** The server changes its own fields in the same write. */
function writeAsServer(object: Json): void {
  if (random() < 0.7) object.metadata.managedFields = object.metadata.managedFields?.slice(1)
  if (random() < 0.3) delete object.metadata.managedFields
  if (random() < 0.3) delete object.status
}

const configMap = (rest: Json, managed: Json): Json => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'limits', labels: { app: 'web' }, managedFields: [{ manager: 'kubectl', fieldsV1: managed }] },
  ...rest,
})
const longText = (end: string) => ({ data: { file: `${'line\n'.repeat(500)}${end}` } })

function editedPairs(): [Json, Json][] {
  const kinds = Object.values(readRecordedLists())
    .map(({ apiVersion, kind, items }) =>
      items
        .map((item): Json => ({ apiVersion, kind: kind.replace(/List$/, ''), ...item }))
        .filter((item) => item.kind !== 'Secret' && JSON.stringify(item).length < 6000),
    )
    .filter((items) => items.length > 0)
  const pairs = Array.from({ length: 200 }, (): [Json, Json] => {
    const before = pick(pick(kinds))
    const after = structuredClone(before)
    edit(after)
    writeAsServer(after)
    return random() < 0.5 ? [before, after] : [after, before]
  })
  return [
    [configMap({ data: { max: '9', min: '1' } }, { 'f:data': {}, 'f:metadata': {} }), configMap({}, { 'f:data': {} })],
    [
      configMap({ spec: { a: 1, b: 2, c: 3 }, status: { d: 4 } }, {}),
      configMap({ spec: { a: 1 }, status: { b: 2, c: 3, d: 4 } }, {}),
    ],
    [configMap(longText('on'), {}), configMap(longText('off'), {})],
    [configMap({ spec: { port: 80 } }, {}), configMap({ spec: { port: '80' } }, {})],
    [configMap({ spec: [{ name: 'a' }, { name: 'b' }] }, {}), configMap({ spec: [{ name: 'b' }, { name: 'a' }] }, {})],
    ...pairs,
  ]
}

it('shows every differing field that the server does not manage', async () => {
  const { reader, cluster, append } = await testDatabase()
  const key = Buffer.from('/registry/things/x')
  const pairs = editedPairs().map((pair) => pair.map((object) => Buffer.from(JSON.stringify(object))))
  await append(
    pairs.flat().map((value, at) => change({ key, value, revision: BigInt(at + 1), op: at ? 'update' : 'create' })),
  )
  let differing = 0
  for (const [index, pair] of pairs.entries()) {
    const [old, now] = pair.map((value) =>
      printYaml(userFieldsOf(withBinaryDescribed(presentValue(key, value, 1n).object) as Json)),
    )
    const [from, to] = [String(2 * index + 1), String(2 * index + 2)]
    const found = await diff(
      { reader, nowMs: Date.now(), version: '1' },
      { cluster: cluster.name, key: key.toString(), from, to },
    )

    // The diff collapses server-managed fields. The remaining lines of each side must be exactly the user's fields, so
    // that no edit can be hidden.
    const rows = parseUnified(found)
    const items = prepareDiffItems(rows, { language: found.language, foldUnimportant: true, opened: new Set() })
    const shown = items.flatMap((item) => {
      if (item.kind === 'row') return [item.row]
      if (!item.fold.unimportant) expect(item.fold.changedLines).toBe(0)
      return item.fold.unimportant ? [] : rows.slice(item.fold.from, item.fold.to)
    })
    const textOf = (side: 'left' | 'right') => shown.map((row) => (row[side] ? `${row[side].text}\n` : '')).join('')
    const normal = (text: string) => text.replace(/^(metadata| {2}annotations): \{\}$/gm, '$1:')
    expect([textOf('left'), textOf('right')].map(normal), `pair ${index}`).toEqual([old, now].map(normal))
    for (const { left, right } of shown) if (left?.text !== right?.text) expect((left ?? right)?.changed).toBe(true)

    if (old === now) continue
    differing++
    const listed = prepareFields(found.changes).fields.filter(({ path, before, after }) => {
      const [was, is] = [before, after].map((parts) => parts?.map(({ text }) => text).join(''))
      return was !== is && !/^(status|metadata\.(generation|resourceVersion|managedFields))/.test(path)
    })
    expect(listed, `pair ${index}:\n${found.unified}`).not.toEqual([])
  }
  expect(differing).toBeGreaterThan(120)
})
