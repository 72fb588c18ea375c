import { expect, it } from 'vitest'
import { isUndoable } from '@/lib/format/undoable'
import { changeAt } from '../historyFixtures'

it.each([
  ['an update', false, {}],
  ['an update by Helm', true, { grouping: { operation: {} } }],
  ['a sealed update', true, { sealed: true }],
  ['a deletion', true, { op: 'delete' }],
  ['a creation', true, { op: 'create' }],
])('%s of a Secret can be undone: %s', (_, expected, change) => {
  expect(isUndoable(changeAt(2, { resource: 'secrets', redacted: true, ...change }))).toBe(expected)
})
