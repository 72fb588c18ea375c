import { expect, it } from 'vitest'
import { isQuick, listTestFiles } from '@/scripts/testFiles.mjs'

const files = listTestFiles()

it.each([
  ['smoke/demo', true],
  ['unit/core/appError', true],
  ['unit/members/sourceMatrix', false],
  ['unit/http/tlsServer', false],
  ['integration/runtime/startup', false],
])('decides whether %s is in the quick tier', (name, expected) => {
  expect(isQuick(files.find(({ path }) => path === `tests/${name}.test.ts`))).toBe(expected)
})

it('lists no long test', () => {
  expect(files.filter(({ path }) => path.includes('.long.'))).toEqual([])
})
