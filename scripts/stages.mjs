import { seconds } from './runStep.mjs'
import { summarize } from './testResults.mjs'

/**
 * @typedef {import('./testResults.mjs').Results} Results
 * @typedef {Record<string, () => Promise<Results | Results[]>>} Stages
 */

/**
 * Runs stages in their order, until one fails. The notes give the duration of each, and name those that did not run.
 *
 * @param {Stages} stages
 * @param {{ failOnSkip: boolean }} options
 */
export async function runStages(stages, { failOnSkip }) {
  /** @type {Results[]} */
  const results = []
  /** @type {string[]} */
  const notes = []
  for (const [name, run] of Object.entries(stages)) {
    if (summarize(results, { failOnSkip, slowest: 0 }).failed > 0) {
      notes.push(`Stage "${name}" did not run, because an earlier stage failed.`)
      continue
    }
    const startedMs = performance.now()
    results.push(...[await run()].flat())
    notes.push(`Stage "${name}": ${seconds(performance.now() - startedMs)}`)
  }
  return { results, notes }
}
