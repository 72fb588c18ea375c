// @module-tag slow

import { describe, expect, it } from 'vitest'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'
import { seededRandom } from '../../support/generators/seededRandom'
import { normalized, undoCase } from '../../support/generators/undoCases'
import { applyJsonPatch } from '../../support/kubernetes/applyJsonPatch'

/** tests/systems/rollback.test.ts lets a real API server apply a sample of these cases. */

describe.each([1, 2])('an edit, later edits and the undo of the first (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const cases = Array.from({ length: 1_500 }, (_, number) => {
    const generated = undoCase(random, number)
    return { ...generated, ...undoPatch(generated) }
  })
  const atLeast = (count: number, some: typeof cases) => {
    expect(some.length).toBeGreaterThan(count)
    return some
  }

  it('gives what the later edits alone would have made, if they changed other fields', () => {
    for (const { live, operations, conflicts, expected } of atLeast(
      300,
      cases.filter(({ isDisjoint }) => isDisjoint),
    ))
      expect([conflicts, normalized(applyJsonPatch(live, operations))]).toEqual([[], expected])
  })

  it('knows the object that its patch makes', () => {
    for (const { live, operations, patched } of cases)
      expect(normalized(patched)).toEqual(normalized(applyJsonPatch(live, operations)))
  })

  it('reports a conflict if they gave an edited field a third value', () => {
    for (const { before, after, live, operations, conflicts } of atLeast(
      200,
      cases.filter(({ isConflict }) => isConflict),
    ))
      expect([operations, conflicts.length > 0], JSON.stringify({ before, after, live })).toEqual([[], true])
  })

  it('has no conflict if the value is again as the edit left or found it', () => {
    const overlapping = cases.filter(({ isDisjoint, isConflict }) => !isDisjoint && !isConflict)
    for (const { live, operations, conflicts, expected, isOrderOpen } of atLeast(200, overlapping)) {
      const isAboutOrder = (path: string) => isOrderOpen && /\/(env|volumes|containers|ports|tolerations)$/.test(path)
      if (conflicts.length > 0 && conflicts.every(isAboutOrder)) continue
      const patched = normalized(applyJsonPatch(live, operations), isOrderOpen)
      expect([conflicts, patched]).toEqual([[], normalized(expected, isOrderOpen)])
    }
  })

  it('fails or stays exact if the object changes before the patch is applied', () => {
    const applied = cases
      .filter(({ operations }) => operations.length > 0)
      .map(({ raced, operations }) => ({ ...raced, patched: applyJsonPatch(raced.live, operations) }))
    for (const { patched } of atLeast(
      50,
      applied.filter(({ isConflict }) => isConflict),
    ))
      expect(patched).toBeNull()
    for (const { patched, expected } of atLeast(
      300,
      applied.filter(({ patched }) => patched !== null),
    ))
      expect(normalized(patched, true)).toEqual(normalized(expected, true))
  })
})

it('never sets two members of a union without a type, also if the object changes before the patch is applied', () => {
  const members = [
    {},
    { git: { url: 'a' } },
    { git: { url: 'b' } },
    { bucket: 'a' },
    { data: { a: '1' } },
    { data: { a: '1', b: '2' } },
    { mirrors: [{ name: 'a' }] },
    { mirrors: [{ name: 'a' }, { name: 'b' }] },
  ]
  const random = seededRandom(4)
  const version = () => ({
    apiVersion: 'example.com/v1',
    metadata: {},
    spec: { source: { interval: random() < 0.8 ? '1m' : '2m', ...members[Math.floor(random() * members.length)] } },
  })
  let applied = 0
  for (let count = 0; count < 3_000; count++) {
    const versions = { before: version(), after: version(), live: version() }
    const { operations } = undoPatch(versions)
    for (const target of operations.length === 0 ? [] : [versions.live, version()]) {
      const { interval: _interval, ...chosen } = applyJsonPatch(target, operations)?.spec.source ?? {}
      expect(Object.keys(chosen).length, JSON.stringify({ ...versions, target })).toBeLessThan(2)
      applied += Object.keys(chosen).length
    }
  }
  expect(applied).toBeGreaterThan(300)
})

describe.each([
  ['addresses', (name: string) => name, (items) => items],
  ['env', (name: string) => ({ name, value: '1' }), (items) => items],
  ['data', (name: string) => [name, '1'], Object.fromEntries],
])('%s, of which an edit replaces a tenth', (field, itemOf, collect) => {
  /** Counts how often the undo reads an element or a field. */
  function undoOf(length: number) {
    let reads = 0
    const counted = (value) =>
      typeof value !== 'object'
        ? value
        : new Proxy(value, {
            get(target, name) {
              reads++
              return counted(target[name])
            },
          })
    const version = (prefix: string) => ({
      spec: { [field]: collect(Array.from({ length }, (_, at) => itemOf(`${at % 10 === 0 ? prefix : 'kept'}-${at}`))) },
    })
    const before = version('old')
    const after = version('new')
    const { operations } = undoPatch({ before: counted(before), after: counted(after), live: counted(version('new')) })
    return { reads, before, after, operations: JSON.parse(JSON.stringify(operations)) }
  }

  it('is undone with linear work, and by a patch that the API server accepts', () => {
    const { reads, before, after, operations } = undoOf(20_000)
    expect(reads).toBeLessThan(11 * undoOf(2_000).reads)
    expect(operations.map(({ op, path }) => `${op} ${path}`)).toEqual([`test /spec/${field}`, `replace /spec/${field}`])
    expect(applyJsonPatch(after, operations)).toEqual(before)
  })
})
