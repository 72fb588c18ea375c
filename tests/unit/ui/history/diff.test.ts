import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff'
import { describe, expect, it } from 'vitest'
import { prepareEntries } from '@/app/_screens/history/change/prepareEntries'
import { prepareFields, redactedSizes } from '@/app/_screens/history/change/prepareFields'
import { lineWordDiff, wordDiff } from '@/app/_screens/history/change/wordDiff'
import { foldLabel, inlineItems, prepareDiffItems } from '@/app/_screens/history/object/prepareFolds'
import { countLines, type LineRow, parseUnified } from '@/app/_screens/history/object/prepareLines'
import { unifiedDiff } from '@/lib/query/values/unifiedDiff'
import { seededRandom } from '../../../support/generators/seededRandom'

const rowsOf = (before: string, after: string): readonly LineRow[] => {
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY }
  const unified = before === after ? '' : createTwoFilesPatch('a', 'b', before, after, undefined, undefined, options)
  return parseUnified({ before, after, unified })
}
const lines = (texts: readonly string[]) => texts.map((text) => `${text}\n`).join('')
const sideOf = (rows: readonly LineRow[], side: 'left' | 'right') =>
  rows.flatMap((row) => (row[side] === null ? [] : [row[side].text]))

describe('line diff', () => {
  it('reproduces both values for random input', () => {
    const random = seededRandom(7)
    for (let round = 0; round < 300; round++) {
      const text = () =>
        Array.from(
          { length: Math.floor(random() * 30) },
          () => ['a: 1', 'b: 2', '- x', '-- y', '@@ z', '+++ q', ''][Math.floor(random() * 7)] ?? '',
        )
      const [before, after] = [text(), text()]
      const old = lines(before)
      const now = lines(after)
      for (const rows of [
        rowsOf(old, now),
        parseUnified({
          before: old,
          after: now,
          unified: unifiedDiff(old, now, { before: { name: 'a' }, after: { name: 'b' } }).unified,
        }),
      ]) {
        expect(sideOf(rows, 'left')).toEqual(before)
        expect(sideOf(rows, 'right')).toEqual(after)
        for (const { left, right } of rows)
          if (left?.changed !== true && right?.changed !== true) expect(left?.text).toBe(right?.text)
      }
    }
  })

  it('numbers lines from one on both sides', () => {
    const rows = rowsOf(lines(['a', 'c']), lines(['a', 'b', 'c']))
    expect(rows.map(({ left, right }) => [left?.number ?? null, right?.number ?? null])).toEqual([
      [1, 1],
      [null, 2],
      [2, 3],
    ])
  })

  it('pairs a replaced field with its old line, not with a field added above it', () => {
    const rows = rowsOf(lines(['x', 'replicas: 4']), lines(['x', 'paused: true', 'replicas: 6']))
    expect(rows.slice(1).map(({ left, right }) => [left?.text ?? null, right?.text ?? null])).toEqual([
      [null, 'paused: true'],
      ['replicas: 4', 'replicas: 6'],
    ])
  })

  it('finds the few lines that differ inside one large block', () => {
    const before = Array.from({ length: 5000 }, (_, i) => `line ${i}`)
    const after = before.map((line, i) => (i === 1000 || i === 4000 ? `${line}!` : line))
    const unified = unifiedDiff(lines(before), lines(after), { before: { name: 'a' }, after: { name: 'b' } }).unified
    const rows = parseUnified({ before: lines(before), after: lines(after), unified })
    expect(countLines(rows)).toEqual({ added: 2, removed: 2, places: 2, unimportant: 0 })
  })

  it('counts server-managed lines separately', () => {
    const rows = rowsOf(lines(['a', 'b']), lines(['c', 'b']))
    expect(countLines(rows, ['status', null])).toEqual({ added: 0, removed: 0, places: 0, unimportant: 1 })
  })
})

const manifest = (replicas: number, revision: number, ready: number) =>
  lines([
    'apiVersion: apps/v1',
    'kind: Deployment',
    'metadata:',
    '  name: checkout',
    '  namespace: shop',
    `  resourceVersion: "${revision}"`,
    '  labels:',
    '    app: checkout',
    '  managedFields:',
    '    - manager: argocd',
    `      time: ${revision}`,
    'spec:',
    '  paused: false',
    '  strategy:',
    '    type: Recreate',
    '  selector:',
    '    app: checkout',
    '  template:',
    '    spec: {}',
    `  replicas: ${replicas}`,
    'status:',
    `  readyReplicas: ${ready}`,
    '  conditions:',
    '    - type: Available',
  ])
const shown = (rows: readonly LineRow[], overrides: Partial<Parameters<typeof prepareDiffItems>[1]> = {}) =>
  prepareDiffItems(rows, { language: 'yaml', foldUnimportant: true, opened: new Set(), ...overrides })
const foldsOf = (items: ReturnType<typeof prepareDiffItems>) =>
  items.flatMap((item) => (item.kind === 'fold' ? [`${item.fold.names.join(', ')}: ${foldLabel(item.fold)}`] : []))

describe('diff folding', () => {
  const rows = rowsOf(manifest(4, 100, 4), manifest(6, 101, 4))

  it('labels each fold with its fields, its size and whether it changed', () => {
    expect(foldsOf(shown(rows))).toEqual([
      'apiVersion, kind, metadata: 5 lines, equal',
      'resourceVersion: 1 line, server-managed: 1 changed',
      'managedFields: 3 lines, server-managed: 1 changed',
      'spec: 5 lines, equal',
      'status: 4 lines, server-managed: unchanged',
    ])
  })

  it('begins with the edit, and joins only what was folded or equal before it', () => {
    expect(foldsOf(shown(rows, { foldStart: true }))).toEqual([
      'apiVersion, kind, metadata, spec: 16 lines, equal or server-managed',
      'status: 4 lines, server-managed: unchanged',
    ])
    // Two equal lines between the folds were too few for a fold of their own.
    const visible = (items: ReturnType<typeof shown>) => items.filter(({ kind }) => kind === 'row')
    expect(visible(shown(rows, { foldStart: true }))).toEqual(visible(shown(rows)).slice(2))
    expect(shown(rows, { foldStart: true, opened: new Set(['start']) })).toEqual(shown(rows))
    const ofStatus = rowsOf(manifest(4, 100, 4), manifest(4, 101, 3))
    expect(shown(ofStatus, { foldStart: true })).toEqual(shown(ofStatus))
  })

  it('folds kubectl’s last-applied-configuration as server-managed', () => {
    const applied = (replicas: number) =>
      lines([
        'metadata:',
        '  annotations:',
        '    kubectl.kubernetes.io/last-applied-configuration: |',
        `      {"spec":{"replicas":${replicas}}}`,
        '    owner: shop',
        'spec:',
        `  replicas: ${replicas}`,
      ])
    expect(foldsOf(shown(rowsOf(applied(4), applied(6))))).toEqual([
      'last-applied-configuration: 2 lines, server-managed: 1 changed',
    ])
  })

  it('hides changed lines only if they are server-managed', () => {
    for (const foldUnimportant of [true, false]) {
      const items = shown(rows, { foldUnimportant })
      for (const item of items)
        if (item.kind === 'fold' && !item.fold.unimportant) expect(item.fold.changedLines).toBe(0)
    }
    const all = shown(rows, { foldUnimportant: false })
    expect(foldsOf(shown(rows, { foldUnimportant: true })).join()).toContain('server-managed')
    expect(foldsOf(all).join()).not.toContain('server-managed')
  })

  it('shows every row once all folds are opened', () => {
    let items = shown(rows)
    const opened = new Set<string>()
    for (
      let item = items.find(({ kind }) => kind === 'fold');
      item !== undefined;
      item = items.find(({ kind }) => kind === 'fold')
    ) {
      opened.add(item.id)
      items = shown(rows, { opened: new Set(opened) })
    }
    expect(items).toHaveLength(rows.length)
  })

  it('does not fold short runs of equal lines', () => {
    const short = rowsOf(lines(['a', 'b', 'c']), lines(['a', 'b', 'd']))
    expect(foldsOf(shown(short))).toEqual([])
  })

  it('treats no field as server-managed in plain text', () => {
    const text = rowsOf(lines(['status: 1']), lines(['status: 2']))
    expect(foldsOf(shown(text, { language: 'text' }))).toEqual([])
  })

  it('puts removed lines above their replacements in the inline view', () => {
    const items = inlineItems(shown(rowsOf(lines(['a: 1', 'b: 1']), lines(['a: 2', 'b: 2']))))
    expect(items.map((item) => (item.kind === 'line' ? item.side : 'fold'))).toEqual([
      'removed',
      'removed',
      'added',
      'added',
    ])
  })
})

describe('word diff', () => {
  const marked = (parts: readonly { text: string; changed: boolean }[]) =>
    parts.map(({ text, changed }) => (changed ? `[${text}]` : text)).join('')

  it.each([
    [
      'image: shop.test/checkout:2.31.0',
      'image: shop.test/checkout:2.32.0',
      'image: shop.test/checkout:[2.31.0]',
      'image: shop.test/checkout:[2.32.0]',
    ],
    ['replicas: 4', 'replicas: 6', 'replicas: [4]', 'replicas: [6]'],
    ['4', '6', '[4]', '[6]'],
    ['same', 'same', 'same', 'same'],
    ['', 'new', '', '[new]'],
    ['one two three x', 'one deux trois x', 'one [two three] x', 'one [deux trois] x'],
    [
      `${'a'.repeat(50)}b${'c'.repeat(50)}`,
      `${'a'.repeat(50)}d${'c'.repeat(50)}`,
      `${'a'.repeat(50)}[b]${'c'.repeat(50)}`,
      `${'a'.repeat(50)}[d]${'c'.repeat(50)}`,
    ],
    ['alpha beta', 'gamma delta', '[alpha beta]', '[gamma delta]'],
  ])('highlights the changed words in %s → %s', (before, after, left, right) => {
    const words = wordDiff(before, after)
    expect(marked(words.before)).toBe(left)
    expect(marked(words.after)).toBe(right)
  })

  it('preserves every character for random input', () => {
    const random = seededRandom(11)
    const text = () =>
      Array.from({ length: Math.floor(random() * 40) }, () => 'ab :/="\n'[Math.floor(random() * 8)] ?? '').join('')
    for (let round = 0; round < 500; round++) {
      const [before, after] = [text(), text()]
      const words = wordDiff(before, after)
      expect(words.before.map((part) => part.text).join('')).toBe(before)
      expect(words.after.map((part) => part.text).join('')).toBe(after)
    }
  })

  it('shows only a window around the difference in a one-megabyte line', () => {
    const long = 'x'.repeat(1_000_000)
    const words = lineWordDiff(`${long} old ${long}`, `${long} new ${long}`)
    expect(marked(words.before)).toContain('[old]')
    expect(marked(words.after)).toContain('[new]')
    expect(marked(words.after).length).toBeLessThan(3000)
    expect(marked(words.after)).toMatch(/^… 999,8\d\d equal characters …/)
  })
})

describe('changed fields', () => {
  it('counts server-managed fields instead of listing them', () => {
    const fields = prepareFields([
      { path: 'spec.replicas', op: 'replace', before: 4, after: 6 },
      { path: 'metadata.resourceVersion', op: 'replace', before: '1', after: '2' },
      { path: 'metadata.managedFields[0].time', op: 'replace', before: 'a', after: 'b' },
    ])
    expect(fields.fields.map(({ path }) => path)).toEqual(['spec.replicas'])
    expect(fields.unimportant).toBe(2)
  })

  it('shows only the changed lines of a multi-line value', () => {
    const before = 'logLevel: info\ntimeoutMs: 750\nretries: 3\ndebug: true\nport: 80\n'
    const after = 'logLevel: info\ntimeoutMs: 2750\nretries: 3\nport: 80\nhost: a\ntls: on\n'
    const { fields, count } = prepareFields([{ path: 'data.app', op: 'replace', before, after }])
    const lines = fields.map(({ path, before, after }) => [
      path,
      ...[before, after].map((parts) => parts?.map(({ text }) => text).join('')),
    ])
    expect(count).toBe(1)
    expect(lines).toEqual([
      ['data.app, line 2', 'timeoutMs: 750', 'timeoutMs: 2750'],
      ['data.app, line 4', 'debug: true', undefined],
      ['data.app, line 5', undefined, 'host: a\ntls: on'],
    ])
  })

  it('lists at most 40 fields and counts the rest', () => {
    const changes = Array.from({ length: 100 }, (_, i) => ({ path: `data.k${i}`, op: 'add' as const, after: i }))
    const fields = prepareFields(changes)
    expect([fields.fields.length, fields.more]).toEqual([40, 60])
    expect(fields.fields[0]?.before).toBeNull()
  })

  it('truncates long values and states how much was omitted', () => {
    const [field] = prepareFields([{ path: 'data.x', op: 'add', after: 'y'.repeat(5000) }]).fields
    expect(field?.after?.[0]?.text).toMatch(/4,400 characters more$/)
  })

  it('reports the size of a redacted value and whether it changed', () => {
    const line = (fingerprint: string) => `redacted, 14.2 KiB, fingerprint ${fingerprint}\n`
    expect(redactedSizes({ before: line('a'), after: line('b') })).toEqual({
      before: '14.2 KiB',
      after: '14.2 KiB',
      changed: true,
    })
    expect(redactedSizes({ before: line('a'), after: line('a') }).changed).toBe(false)
    expect(redactedSizes({ before: '', after: line('a') }).before).toBeNull()
  })
})

describe('redacted Secret entries', () => {
  const printed = (...entries: string[]) => ['redacted, 1.2 KiB, fingerprint 0f', ...entries, ''].join('\n')
  it('classifies each entry as equal, replaced, added or removed', () => {
    const before = printed('a: 1 B, fingerprint 01', 'b: 1 B, fingerprint 02', 'c: 1 B, fingerprint 03')
    const after = printed('a: 1 B, fingerprint 01', 'b: 9 B, fingerprint 99', 'd: 1 B, fingerprint 03')
    expect(prepareEntries({ before, after })?.map(({ name, state }) => [name, state])).toEqual([
      ['a', 'equal'],
      ['b', 'replaced'],
      ['c', 'removed'],
      ['d', 'added'],
    ])
    expect(prepareEntries({ before: '', after })?.every(({ state }) => state === 'added')).toBe(true)
  })
  it('returns null if one side has no recorded entries', () => {
    expect(prepareEntries({ before: printed(), after: printed('a: 1 B, fingerprint 01') })).toBeNull()
    expect(prepareEntries({ before: '', after: printed() })).toBeNull()
  })
})
