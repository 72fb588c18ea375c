import { describe, expect, it } from 'vitest'
import { Table, type TerminalColumn } from '@/lib/cli/terminal/table'
import { openTerminal, painter } from '@/lib/cli/terminal/terminal'
import { visibleJson, visibleLines, visibleText } from '@/lib/cli/terminal/visibleText'

describe('escaping of stored data', () => {
  it.each([
    ['\u001b[2J', '\\x1b[2J'],
    ['\u009b31m', '\\x9b31m'],
    ['a\rb\nc\td\u0000', 'a\\rb\\nc\\td\\x00'],
    ['\u202etxt.exe', '\\u202etxt.exe'],
    ['Zürich 東京 👩‍🚀', 'Zürich 東京 👩‍🚀'],
  ])('makes %j safe to print', (stored, shown) => {
    expect(visibleText(stored)).toBe(shown)
  })

  it('keeps line breaks and the meaning of JSON', () => {
    expect(visibleLines('a:\r\n\tb\u0007\n')).toBe('a:\n\tb\\x07\n')
    const value = { key: '\u009b\u202e\u007f', size: 1n }
    expect(visibleJson(value)).toBe('{"key":"\\u009b\\u202e\\u007f","size":1}')
    expect(JSON.parse(visibleJson(value)).key).toBe(value.key)
  })
})

describe('Table', () => {
  const columns: readonly TerminalColumn<{ key: string; n: number }>[] = [
    { head: 'KEY', text: ({ key }) => key, minWidth: 8, cut: 'start' },
    { head: 'N', text: ({ n }) => String(n), align: 'end' },
  ]
  const rows = [
    { key: '東京/a', n: 5 },
    { key: '/registry/pods/shop/web-1', n: 12 },
  ]
  const linesAt = (width: number | null) => new Table(columns, { columns: width, paint: painter(false) }).lines(rows)

  it('aligns columns with wide characters and does not truncate in a pipe', () => {
    expect(linesAt(null)).toBe(
      ['KEY                         N', '東京/a                      5', '/registry/pods/shop/web-1  12', ''].join(
        '\n',
      ),
    )
  })

  it('lets one long name overflow in a pipe without widening the column', () => {
    const long = 'x'.repeat(200)
    const lines = new Table(columns, { columns: null, paint: painter(false) }).lines([...rows, { key: long, n: 1 }])
    expect(lines.split('\n')).toContain(`${'東京/a'.padEnd(48)}   5`)
    expect(lines).toContain(`${long}   1\n`)
  })

  it('truncates columns to the width of the screen', () => {
    expect(linesAt(16)).toBe(['KEY            N', '東京/a         5', '…/shop/web-1  12', ''].join('\n'))
  })
})

it.each([
  [{}, true, true],
  [{}, false, false],
  [{ NO_COLOR: '1' }, true, false],
  [{ FORCE_COLOR: '1' }, false, true],
  [{ FORCE_COLOR: '1', NO_COLOR: '1' }, true, false],
  [{ TERM: 'dumb' }, true, false],
])('decides for %j and isTTY=%j whether to use colours: %j', (env, isTTY, isPainted) => {
  const stream = Object.assign(Object.create(process.stdout), { isTTY, columns: 80, on: () => stream })
  const { paint } = openTerminal({ stdout: stream, stderr: stream, env: { NODE_ENV: 'test', ...env } }, () => {})
  expect(paint('good', 'x') !== 'x').toBe(isPainted)
})
