import { expect, it } from 'vitest'
import { runStages } from '@/scripts/stages.mjs'

const passing = { passed: 1, failed: 0, skipped: [], files: [] }

it.each([
  ['continues after a stage that passed', {}, true, true],
  ['stops after a failure', { failed: 1 }, false, false],
  ['stops after a forbidden skip', { skipped: [[]] }, true, false],
  ['continues after an allowed skip', { skipped: [[]] }, false, true],
])('%s', async (_name, outcome, failOnSkip, continues) => {
  const first = [passing, { ...passing, ...outcome }]
  const { results, notes } = await runStages({ first: async () => first, second: async () => passing }, { failOnSkip })
  expect(results).toEqual(continues ? [...first, passing] : first)
  expect(notes).toEqual([
    expect.stringMatching(/^Stage "first": \d/),
    expect.stringMatching(continues ? /^Stage "second": \d/ : /^Stage "second" did not run/),
  ])
})
