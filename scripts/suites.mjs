import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { at, bin, projectDir } from './project.mjs'
import { printLine, quietEnv, runStep } from './runStep.mjs'
import { countResults } from './testResults.mjs'

/**
 * Runs Vitest projects in one worker pool and counts the results from the JSON report.
 *
 * @param {string[]} projects
 * @param {{ args?: string[], env?: Record<string, string>, nice?: number }} [options]
 */
export async function runSuites(projects, { args = [], env = {}, nice } = {}) {
  const report = at('.cache/test-results', `${projects.join('+')}.json`)
  mkdirSync(at('.cache/test-results'), { recursive: true })
  rmSync(report, { force: true })
  const flags = [
    ...projects.map((project) => `--project=${project}`),
    `--reporter=${at('scripts/webUiReporter.mjs')}`,
    `--reporter=${at('scripts/progressReporter.mjs')}`,
    '--reporter=json',
    `--outputFile.json=${report}`,
  ]
  printLine(`Running tests: ${projects.join(', ')} …`)
  const { code } = await runStep(process.execPath, [bin('vitest/vitest.mjs'), 'run', ...flags, ...args], {
    cwd: projectDir,
    env: { ...quietEnv, CI: 'true', ...env },
    nice,
  })
  return countResults(existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : [], code)
}
