import { expect, it } from 'vitest'
import { gateOf, isQuick, listTestFiles } from '@/scripts/testFiles.mjs'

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

it('has the in-process files in the gate unless they are exhaustive, and only the tagged files with real programs', () => {
  const quick = { suite: 'smoke', tags: [] }
  const replay = { suite: 'unit', tags: ['replay'] }
  const tagged = { suite: 'e2e', tags: ['gate', 'etcd'] }
  const other = { suite: 'e2e', tags: ['etcd'] }
  const exhaustive = { ...replay, tags: ['replay', 'exhaustive'] }
  expect(gateOf([quick, replay, exhaustive, tagged, other])).toEqual({ inProcess: [quick, replay], core: [tagged] })
})

it.each([
  ['etcd as the source', 'integration/recording/completeness'],
  ['a real API server as the source', 'systems/controlPlane'],
  ['PostgreSQL', 'postgresql/changes'],
  ['the history in a browser', 'e2e/dashboard'],
  ['the charts in a browser', 'e2e/charts'],
  ['an alert in a browser', 'e2e/leaderChurnAlert'],
  ['an undo in a browser', 'e2e/undo'],
  ['sign-in', 'e2e/signIn'],
  ['redaction', 'integration/recording/credentialRedaction'],
  ['released databases', 'postgresql/releasedDatabases'],
  ['a recovery', 'e2e/recovery'],
  ['the installation', 'acceptance/install'],
])('covers %s in the core of the gate', (_subject, name) => {
  expect(gateOf(files).core.map(({ path }) => path)).toContain(`tests/${name}.test.ts`)
})
