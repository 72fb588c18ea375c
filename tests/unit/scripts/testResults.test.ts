import { expect, it } from 'vitest'
import { countResults, summarize } from '@/scripts/testResults.mjs'

const file = (status, ...assertionResults) => ({ name: '/clone/tests/e2e/alerts.test.ts', status, assertionResults })
const passed = { status: 'passed' }
const skipped = { status: 'skipped', meta: { 'missing etcd': 'Install etcd.', 'missing browser': 'Install Chromium.' } }

it('lists a skipped test under each missing program and counts it once', () => {
  expect(summarize([countResults([file('passed', passed, skipped)], 0)], { failOnSkip: false })).toEqual({
    failed: 0,
    lines: [
      '1 skipped. Install etcd.',
      '    e2e/alerts',
      '1 skipped. Install Chromium.',
      '    e2e/alerts',
      '1 passed, 0 failed, 1 skipped',
    ],
  })
})

it('counts a skipped test as failed on request', () => {
  const { failed, lines } = summarize([countResults([file('passed', passed, skipped)], 0)], { failOnSkip: true })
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
