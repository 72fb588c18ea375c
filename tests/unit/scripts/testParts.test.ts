import { readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { releaseSuites } from '@/scripts/releaseResults.mjs'
import { listTestFiles } from '@/scripts/testFiles.mjs'
import { partOf, parts } from '@/scripts/testParts.mjs'

/** The files are read from the disk, so that a folder that the scripts do not know is noticed. */
const files = readdirSync(path.resolve(import.meta.dirname, '../..'), { recursive: true, encoding: 'utf8' })
  .map((name) => `tests/${name.replaceAll(path.sep, '/')}`)
  .filter((file) => /\.test\.\w+$/.test(file) && !file.endsWith('.long.test.ts'))

it('has every test file in the complete run, and in a part', () => {
  expect(new Set(listTestFiles().map((file) => file.path))).toEqual(new Set(files))
  expect(files.filter((file) => partOf(file) === undefined)).toEqual([])
})

it('has a part for a new file in any suite, but not for an unknown suite', () => {
  const suites = new Set(files.map((file) => file.split('/')[1]))
  expect([...suites].filter((suite) => partOf(`tests/${suite}/_new/one.test.ts`) === undefined)).toEqual([])
  expect(partOf('tests/unknown/one.test.ts')).toBeUndefined()
})

// Without a file to select, Vitest would run all files.
it('has no empty part', () => {
  expect(new Set(files.map(partOf))).toEqual(new Set(parts))
})

it('runs the static checks in one part', () => {
  expect(parts.filter(({ withChecks }) => withChecks)).toHaveLength(1)
})

it('requires every part for a release, under a name of its own', () => {
  for (const { name } of parts)
    expect(releaseSuites.filter((suite) => suite.name === name)).toEqual([
      { name, command: `npm test -- --part ${name}`, selection: expect.any(String) },
    ])
})
