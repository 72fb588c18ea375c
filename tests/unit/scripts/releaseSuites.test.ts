import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'

const projectDir = path.resolve(import.meta.dirname, '../../..')
const read = (file: string) => readFileSync(path.join(projectDir, file), 'utf8')
const { source, release, nightly } = JSON.parse(read('.ci/suites.json'))
const testFiles = readdirSync(path.join(projectDir, 'tests'), { recursive: true, encoding: 'utf8' })
  .map((name) => `tests/${name}`)
  .filter((file) => /\.test\.tsx?$/.test(file))

/** The Citus test has its own job in the nightly workflow. */
const commands = [...[...release, ...nightly].map(({ command }) => command), read('.github/workflows/acceptance.yml')]
const filters = commands.flatMap((command) => command.match(/\btests\/\S+/g) ?? [])

it('runs every long test and every long version in the release checks or at night', () => {
  const long = testFiles.filter((file) => file.includes('.long.') || /from '.*\/longRun'/.test(read(file)))
  expect(long).toContain('tests/acceptance/soak.long.test.ts')
  expect(long.filter((file) => !filters.some((filter) => file.startsWith(filter)))).toEqual([])
})

it('names only tests that exist', () => {
  expect(filters.filter((filter) => !testFiles.some((file) => file.startsWith(filter)))).toEqual([])
})

// GitHub fails a job whose matrix is empty.
it('has a nightly suite for each day of the week, and for no other day', () => {
  const days = new Set(nightly.map(({ day }) => day))
  expect(days).toEqual(new Set(['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']))
})

it('counts every input of the image as source, except the README', () => {
  const inputs = [...read('deploy/Dockerfile.dockerignore').matchAll(/^!(.+)$/gm)].map(([, name]) => name)
  expect(inputs.filter((name) => !source.includes(name))).toEqual(['README.md'])
})

it('lists the release checks in the manual, in their order', () => {
  const listed = [...read('docs/development/releasing.md').matchAll(/^\| `([\w-]+)` \|/gm)].map(([, name]) => name)
  expect(listed).toEqual(release.map(({ name }) => name))
})
