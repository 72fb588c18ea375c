import { describe, expect, it } from 'vitest'
import { affectedTests } from '@/scripts/affectedTests.mjs'
import { listTestFiles } from '@/scripts/testFiles.mjs'

// The paths have no extension, because the import graph would take a complete path for a use of that module.
const names = [
  'unit/core/appError',
  'unit/doctor/checks',
  'unit/docs/links',
  'unit/query/realKubelet',
  'unit/members/sourceMatrix',
  'smoke/demo',
  'integration/doctor/checks',
  'integration/etcd/watch',
  'integration/deploy/helmChart',
  'e2e/dashboard',
]
const nameOf = ({ path }) => path.replace(/^tests\/|\.test\.ts$/g, '')
const tests = listTestFiles().filter((test) => names.includes(nameOf(test)))
const quick = ['smoke/demo', 'unit/core/appError', 'unit/docs/links', 'unit/doctor/checks']

/** Returns the stage of each selected test. */
function stagesAfter(name: string, extension = 'ts'): Record<string, string> {
  const stages = Object.entries(affectedTests([`${name}.${extension}`], tests))
  return Object.fromEntries(stages.flatMap(([stage, files]) => files.map((file) => [nameOf(file), stage])))
}
const selectedAfter = (name: string, extension?: string) => Object.keys(stagesAfter(name, extension)).sort()
const quickAnd = (...others: string[]) => [...quick, ...others].sort()

it('starts with the tests of the changed module, and ends with the rest of the product', () => {
  expect(stagesAfter('lib/doctor/checks/voters')).toMatchObject({
    'unit/doctor/checks': 'nearest',
    'unit/core/appError': 'quick',
    'integration/doctor/checks': 'nearPrograms',
    'e2e/dashboard': 'programs',
  })
})

it('selects the replays that reach a module, and no test that does not', () => {
  const selected = selectedAfter('lib/explain/diagnose')
  expect(selected).toContain('unit/query/realKubelet')
  expect(selected).not.toContain('integration/etcd/watch')
})

it('starts with a replay if no test has a shorter way to the module', () => {
  expect(stagesAfter('lib/explain/rules/storage')['unit/query/realKubelet']).toBe('nearest')
})

it('follows a thread to the entry point of its bundle', () => {
  expect(selectedAfter('lib/workloads/scripts/luaThreadMain')).toContain('unit/query/realKubelet')
})

it('selects the browser tests for a style sheet, and no replay', () => {
  const stages = stagesAfter('app/_ui/table', 'css')
  expect(stages['e2e/dashboard']).toBe('nearPrograms')
  expect(stages).not.toHaveProperty(['unit/members/sourceMatrix'])
})

it('adds only the changed test, or the users of changed support code, to the quick tier', () => {
  expect(selectedAfter('tests/integration/etcd/watch.test')).toEqual(quickAnd('integration/etcd/watch'))
  expect(selectedAfter('tests/support/history/sourceJudge')).toEqual(quickAnd('unit/members/sourceMatrix'))
})

it('runs only the quick tier for a page of the manual', () => {
  expect(selectedAfter('docs/development/testing', 'md')).toEqual(quickAnd())
})

describe('runs everything if the import graph cannot know the users', () => {
  it.each([
    ['a fixture', 'tests/fixtures/kubernetes/history', 'br'],
    ['a schema', 'prisma/sqlite/schema', 'prisma'],
    ['the lock file', 'package-lock', 'json'],
    ['a build script', 'scripts/prepare', 'mjs'],
    ['the setup of every test', 'tests/support/environment', 'ts'],
    ['a deleted module', 'lib/core/deleted', 'ts'],
  ])('of %s', (_, name, extension) => {
    expect(selectedAfter(name, extension)).toEqual(names.toSorted())
  })
})
