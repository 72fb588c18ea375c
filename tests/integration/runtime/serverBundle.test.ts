import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'

/** Properties of the built programs that each save several MiB in an idle installation (ADR 0033). */

const dist = path.resolve(import.meta.dirname, '../../../dist')
const programs = readdirSync(dist)
  .filter((name) => name.endsWith('.js'))
  .map((name) => ({ name, source: readFileSync(path.join(dist, name), 'utf8') }))

it('has only Latin-1 in large files, because V8 would keep their source in two bytes per character', () => {
  const large = programs.filter(({ source }) => source.length > 500_000)
  expect(large).not.toEqual([])
  // esbuild escapes strings, but not regular expressions. Write \uXXXX in those.
  const found = large.flatMap(({ name, source }) =>
    [...source.matchAll(/[\u0100-\uffff]/g)].map(({ index }) => `${name}: ${source.slice(index - 30, index + 30)}`),
  )
  expect(found).toEqual([])
})

it('splits the alert engine, because its thread keeps the memory that parsing its largest file took', () => {
  const sizes = programs.filter(({ name }) => name.startsWith('alerts')).map(({ source }) => source.length)
  expect(sizes).not.toEqual([])
  expect(Math.max(...sizes)).toBeLessThan(1_800_000)
})

it("does not import Prisma's query compiler as text", () => {
  expect(programs.filter(({ source }) => source.includes('wasm-base64')).map(({ name }) => name)).toEqual([])
})
