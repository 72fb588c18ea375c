import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'

const root = path.resolve(import.meta.dirname, '../../..')
const page = readFileSync(path.join(root, 'docs/operations/troubleshooting.md'), 'utf8')
const messages = [...page.matchAll(/^\| `([^`]+)`/gm)].map(([, message = '']) => message)

// Comments are removed so that only code can match a message. Each interpolation becomes "…", as in the guide.
const source = readdirSync(path.join(root, 'lib'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts') && !name.includes('generated'))
  .map((name) => readFileSync(path.join(root, 'lib', name), 'utf8'))
  .join('\n')
  .replace(/^ *(\/\/|\/?\*).*$/gm, '')
  .replace(/\$\{[^{}]*\}/g, '…')

it('every message quoted in the troubleshooting guide exists in the source', () => {
  expect(messages.length).toBeGreaterThan(20)
  expect(messages.filter((message) => !source.includes(message))).toEqual([])
})
