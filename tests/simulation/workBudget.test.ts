// @module-tag slow

import { expect, it } from 'vitest'
import { loadedOnce } from '../support/history/loadedOnce'
import { measureWork, type Phases } from './support/budget/measureWork'

/** A commit that raises one of these numbers must say why. Lower a number when the work has become less. */
const budgets: Phases = {
  idleMinute: {
    statements: 1342,
    rowsRead: 1842,
    commits: 105,
    decodedValues: 36,
    unpackedValues: 0,
    ruleEvaluations: 694,
  },
  thousandChanges: {
    statements: 4784,
    rowsRead: 8327,
    commits: 138,
    decodedValues: 1099,
    unpackedValues: 48,
    ruleEvaluations: 441,
  },
}

const measured = loadedOnce(() => measureWork())

/** Describes each count that `isWrong` selects. */
function countsThat(isWrong: (count: number, budget: number) => boolean, phases: Phases): string[] {
  return Object.entries(budgets).flatMap(([phase, budget]) =>
    Object.keys(budget)
      .filter((name) => isWrong(phases[phase][name], budget[name]))
      .map((name) => `${phase}.${name} is ${phases[phase][name]}, and its budget is ${budget[name]}`),
  )
}
const exceedsBudget = (count: number, budget: number) => 10 * count > 11 * budget

it('exceeds no budget by more than a tenth', async () => {
  const advice = 'Remove the extra work, or raise the budget. A commit that raises a budget must say why'
  expect(countsThat(exceedsBudget, await measured()), advice).toEqual([])
})

it('has no budget that is too high to notice extra work', async () => {
  const advice = 'Lower the budget, unless a counted function was renamed or the rules are evaluated too rarely'
  expect(
    countsThat((count, budget) => 10 * count < 8 * budget, await measured()),
    advice,
  ).toEqual([])
})

it('counts the same work in every run', async () => {
  expect(await measured()).toEqual(await measureWork())
})

it('fails for one extra query per change', async () => {
  const planted = await measureWork((writer, reader) => {
    const append: typeof writer.append = async (batch) => {
      for (const _ of batch.changes) await reader.chainHead(batch.cluster)
      return writer.append(batch)
    }
    return Object.assign(Object.create(writer), { append })
  })
  expect(countsThat(exceedsBudget, planted)).toContainEqual(expect.stringContaining('thousandChanges.statements'))
  expect(planted.thousandChanges.statements).toBe((await measured()).thousandChanges.statements + 1_000)
})
