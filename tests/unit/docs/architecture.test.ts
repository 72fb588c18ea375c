import { readdirSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { readText } from '../../support/readText'

const root = path.resolve(import.meta.dirname, '../../..')
const text = readText(path.join(root, 'ARCHITECTURE.md'))
const folders = ['app', 'lib', 'tests']
const existing = folders.flatMap((folder) =>
  readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' }).map(
    (name) => `${folder}/${name.replaceAll(path.sep, '/')}`,
  ),
)

/** A path that starts with no top-level folder is relative to the module that the text describes. */
function exists(name: string): boolean {
  const isComplete = folders.some((folder) => name.startsWith(`${folder}/`))
  return existing.some((file) => (isComplete ? file === name : file.endsWith(`/${name}`)))
}

it('ARCHITECTURE.md begins with ten different files to read', () => {
  const [, firstSection = ''] = text.split(/^## /m)
  const files = [...firstSection.matchAll(/^\d+\. \[`(.+?)`\]\(\1\)/gm)].map(([, file = '']) => file)
  expect(new Set(files).size).toBe(10)
  expect(files.filter((file) => !exists(file))).toEqual([])
})

it('every source file and folder that ARCHITECTURE.md names exists', () => {
  const names = [...text.matchAll(/\b(?:app|lib|tests)\/[\w./-]*\w|[\w./-]+\.tsx?\b/g)].map(([name]) => name)
  expect(names.length).toBeGreaterThan(50)
  expect(names.filter((name) => !exists(name))).toEqual([])
})

it('ARCHITECTURE.md has a row for every module of lib', () => {
  const modules = readdirSync(path.join(root, 'lib'), { withFileTypes: true }).filter((entry) => entry.isDirectory())
  expect(modules.map(({ name }) => name).filter((name) => !text.includes(`\n| \`lib/${name}\` |`))).toEqual([])
})
