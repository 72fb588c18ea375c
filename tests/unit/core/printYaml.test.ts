// @module-tag slow

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { Document, parse } from 'yaml'
import { printYaml, yamlLines } from '@/lib/core/text/printYaml'
import { shortOrLong } from '../../support/longRun'

const objects = 'tests/fixtures/kubernetes/objects.json.gz'

describe('printYaml', () => {
  it('prints a Kubernetes object in the usual layout', () => {
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'web', annotations: {}, finalizers: [], labels: { 'app.kubernetes.io/name': 'web' } },
      data: { 'nginx.conf': 'server {\n  listen 80;\n\n}\n', on: 'yes', port: '8080' },
      list: [{ name: 'a', args: ['--port=1', '- x'] }, [1, 2], null],
    }
    expect(printYaml(object)).toBe(`apiVersion: v1
kind: ConfigMap
metadata:
  name: web
  annotations: {}
  finalizers: []
  labels:
    app.kubernetes.io/name: web
data:
  nginx.conf: |
    server {
      listen 80;

    }
  "on": "yes"
  port: "8080"
list:
  - name: a
    args:
      - --port=1
      - "- x"
  - - 1
    - 2
  - null
`)
  })
  it('marks keys and values with different token kinds', () => {
    expect(yamlLines({ a: 1 })[0]?.tokens).toEqual([
      ['key', 'a'],
      ['mark', ':'],
      ['plain', ' '],
      ['number', '1'],
    ])
  })
  it('prints real cluster objects like the yaml package', () => {
    const lists = Object.values(JSON.parse(gunzipSync(readFileSync(objects)).toString('utf8')))
    // Skips lists that contain a carriage return, because the yaml package folds such text over several lines.
    const plain = lists.filter((list) => !JSON.stringify(list).includes('\\r'))
    expect(plain.length).toBeGreaterThan(50)
    for (const list of plain.filter((_list, index) => index % shortOrLong(3, 1) === 0)) {
      const document = new Document(list, { version: '1.1', aliasDuplicateObjects: false })
      expect(printYaml(list)).toBe(document.toString({ lineWidth: 0 }))
    }
  })
  it.each([
    ['\u0085', '"\\u0085"'],
    ['\u2028', '"\\u2028"'],
    ['\ufeff', '"\\ufeff"'],
    ['\u007f', '"\\u007f"'],
  ])('escapes %j, which parsers reject or treat as a line break', (text, printed) => {
    expect(printYaml({ text })).toBe(`text: ${printed}\n`)
  })
  it('prints multi-line text with leading spaces as a block scalar', () => {
    expect(printYaml({ text: '  a\nb\n', more: ['\n c'] })).toBe('text: |2\n    a\n  b\nmore:\n  - |2-\n\n     c\n')
  })
  const awkward = [
    ...['', ' ', 'null', '~', 'True', 'off', 'y', '0x1f', '010', '0o7', '1_000', '1e3', '.5', '5.', '-.inf', '1:30:00'],
    ...[
      '2025-11-22',
      '2025-11-22T12:00:00Z',
      '<<',
      '=',
      '- a',
      '-',
      '--',
      '---',
      '...',
      '?',
      ': a',
      'a: b',
      'a:',
      'a #b',
    ],
    ...[
      '#a',
      '&a',
      '*a',
      '!a',
      '|',
      '>',
      "'",
      '"',
      '%a',
      '@a',
      '`a',
      '{a',
      '[a',
      ',a',
      'a, b',
      '\t',
      'a\tb',
      'a\u0000',
    ],
    ...[
      '\n',
      'a\n',
      'a\n\n\n',
      '\na',
      ' a\nb',
      'a\n b',
      'a\n\n  b\n',
      'a\r\nb',
      'a\u2028b',
      '\ufeffa',
      'a \nb ',
      'a\n\tb',
    ],
    ...[
      '🙂',
      'ü: ü',
      '\\',
      'a\\nb',
      '1.2.3.4',
      '5d8bf7c4',
      '12345678901234567890',
      '+1',
      '1,000',
      'a\n---\nb',
      '# a\nb',
    ],
  ]
  it.each(awkward)('round-trips %j in YAML 1.1 and 1.2', (text) => {
    const value = { [text]: text, list: [text, { inner: text }], last: 1 }
    for (const version of ['1.1', '1.2'] as const) expect(parse(printYaml(value), { version })).toEqual(value)
    expect(parse(printYaml(text))).toEqual(text)
  })
  it('round-trips random values', () => {
    const seed = 20251122
    const random = randomFrom(seed)
    for (let round = 0; round < 200; round++) {
      const value = anyValue(random, 4)
      const printed = printYaml(value)
      expect(parse(printed, { version: '1.1' }), `seed ${seed}, round ${round}:\n${printed}`).toEqual(value)
    }
  })

  function anyValue(random: () => number, depth: number): unknown {
    const pick = Math.floor(random() * (depth === 0 ? 5 : 8))
    const text = () => awkward[Math.floor(random() * awkward.length)] ?? ''
    const size = Math.floor(random() * 4)
    if (pick < 3) return text()
    if (pick === 3) return Math.round((random() - 0.5) * 1e6) / 8
    if (pick === 4) return random() < 0.3 ? null : random() < 0.5
    if (pick === 5) return Array.from({ length: size }, () => anyValue(random, depth - 1))
    return Object.fromEntries(Array.from({ length: size }, (_, i) => [`${text()}${i}`, anyValue(random, depth - 1)]))
  }
})

/** The mulberry32 generator. */
function randomFrom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296
  }
}
