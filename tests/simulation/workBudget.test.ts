// @module-tag slow

import { expect, it } from 'vitest'
import { loadedOnce } from '../support/history/loadedOnce'
import { measureKubeconfig } from './support/budget/measureKubeconfig'
import { measureWork, type Phases } from './support/budget/measureWork'

/** A commit that raises one of these numbers must say why. Lower a number when the work has become less. */
const budgets: Phases = {
  idleMinute: {
    statements: 1827,
    rowsRead: 2375,
    commits: 105,
    decodedValues: 36,
    unpackedValues: 0,
    ruleEvaluations: 694,
  },
  thousandChanges: {
    statements: 7708,
    rowsRead: 11281,
    commits: 144,
    decodedValues: 1374,
    unpackedValues: 321,
    ruleEvaluations: 441,
  },
}

const kubeconfigBudgets = {
  start: {
    statements: 1842,
    rowsRead: 3143,
    commits: 82,
    decodedValues: 257,
    unpackedValues: 203,
    ruleEvaluations: 732,
    apiRequests: 212,
  },
  idleMinute: {
    statements: 2025,
    rowsRead: 2426,
    commits: 115,
    decodedValues: 120,
    unpackedValues: 0,
    ruleEvaluations: 858,
    apiRequests: 16,
  },
}

const measured = loadedOnce(() => measureWork())

/** Describes each count that `isWrong` selects. */
function countsThat(
  isWrong: (count: number, budget: number) => boolean,
  phases: object,
  of: object = budgets,
): string[] {
  return Object.entries(of).flatMap(([phase, budget]) =>
    Object.keys(budget)
      .filter((name) => isWrong(phases[phase][name], budget[name]))
      .map((name) => `${phase}.${name} is ${phases[phase][name]}, and its budget is ${budget[name]}`),
  )
}
const exceedsBudget = (count: number, budget: number) => 10 * count > 11 * budget
const isFarBelow = (count: number, budget: number) => 10 * count < 8 * budget

it('exceeds no budget by more than a tenth', async () => {
  const advice = 'Remove the extra work, or raise the budget. A commit that raises a budget must say why'
  expect(countsThat(exceedsBudget, await measured()), advice).toEqual([])
})

it('has no budget that is too high to notice extra work', async () => {
  const advice = 'Lower the budget, unless a counted function was renamed or the rules are evaluated too rarely'
  expect(countsThat(isFarBelow, await measured()), advice).toEqual([])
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

it('keeps the start and an idle minute of a kubeconfig within their budgets', async () => {
  const { phases, unstored, ...product } = await measureKubeconfig()
  // A product that has stopped working would otherwise look cheap.
  expect(product).toMatchObject({ state: 'live', failures: [], members: Array(3).fill({ healthy: true }) })
  expect(unstored).toBeLessThanOrEqual(6)
  expect(countsThat(exceedsBudget, phases, kubeconfigBudgets)).toEqual([])
  expect(countsThat(isFarBelow, phases, kubeconfigBudgets)).toEqual([])
})
