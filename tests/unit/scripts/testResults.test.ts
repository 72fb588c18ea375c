import { expect, it } from 'vitest'
import { countResults, summarize } from '@/scripts/testResults.mjs'

const file = (status, ...tests) => ({ name: '/clone/tests/e2e/alerts.test.ts', status, tests })
const passed = { status: 'passed' }
const skipped = { status: 'skipped', meta: { 'missing etcd': 'Install etcd.', 'missing browser': 'Install Chromium.' } }

it('lists a skipped test under each missing program and counts it once', () => {
  expect(summarize([countResults([file('passed', passed, skipped)], 0)], { failOnSkip: false, slowest: 0 })).toEqual({
    failed: 0,
    lines: ['1 skipped. Install etcd.', '1 skipped. Install Chromium.', '1 passed, 0 failed, 1 skipped'],
  })
})

it('lists the slowest files of all runs before the totals', () => {
  const run = (name, ms) => countResults([{ ...file('passed', passed), name, ms }], 0)
  const runs = [run('/tests/a.test.ts', 1000), run('/tests/b.test.ts', 12_500), run('/tests/c.test.ts', 3000)]
  expect(summarize(runs, { failOnSkip: false, slowest: 2 }).lines).toEqual([
    'Slowest files:',
    '   12.5 s  b.test.ts',
    '    3.0 s  c.test.ts',
    '3 passed, 0 failed',
  ])
})

it('says what a run left out, and still ends with the totals', () => {
  const options = { failOnSkip: false, slowest: 0, notes: ['Left out: 2 files.'] }
  expect(summarize([countResults([file('passed', passed)], 0)], options).lines).toEqual([
    'Left out: 2 files.',
    '1 passed, 0 failed',
  ])
})

it('counts a skipped test as failed if failOnSkip is set', () => {
  const { failed, lines } = summarize([countResults([file('passed', passed, skipped)], 0)], {
    failOnSkip: true,
    slowest: 0,
  })
  expect([failed, lines.at(-1)]).toEqual([1, '1 passed, 1 failed'])
})

it.each([
  ['a failed test', [file('failed', { status: 'failed' })], 1],
  ['two files that do not load', [file('failed'), file('failed')], 2],
  ['an unhandled error', [file('passed', passed)], 1],
  ['a run without a report', [], 1],
])('counts %s', (_name, files, failed) => {
  expect(countResults(files, 1).failed).toBe(failed)
})
