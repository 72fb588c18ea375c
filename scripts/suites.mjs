import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createMemoryFolder } from './memoryFolder.mjs'
import { at, bin, projectDir } from './project.mjs'
import { printLine, quietEnv, runStep } from './runStep.mjs'
import { countResults } from './testResults.mjs'

/**
 * @typedef {object} Options
 * @property {string} [name] The name of the run in its progress and its report.
 * @property {string[]} [args]
 * @property {Record<string, string>} [env]
 * @property {boolean} [isLong] Runs the long versions. They use the disk, because they measure it and inject its faults.
 */

/**
 * Runs Vitest projects in one worker pool and counts the results from its report.
 *
 * @param {string[]} projects
 * @param {Options} [options]
 */
export async function runSuites(projects, { name = projects.join('+'), args = [], env = {}, isLong } = {}) {
  const report = at('.cache/test-results', `${name}.json`)
  mkdirSync(at('.cache/test-results'), { recursive: true })
  rmSync(report, { force: true })
  const flags = [
    ...projects.map((project) => `--project=${project}`),
    `--reporter=${at('scripts/webUiReporter.mjs')}`,
    `--reporter=${at('scripts/progressReporter.mjs')}`,
    `--reporter=${at('scripts/failureReporter.mjs')}`,
    `--reporter=${at('scripts/resultsReporter.mjs')}`,
    `--outputFile=${report}`,
  ]
  const folder = isLong ? null : createMemoryFolder()
  const settings = { ...(isLong && { ETCDSCOPE_TEST_LONG: '1' }), ...(folder && { TMPDIR: folder }) }
  printLine(`Running tests: ${name.replaceAll('+', ', ')}, with temporary files in ${folder ?? tmpdir()} …`)
  const { code } = await runStep(process.execPath, [bin('vitest/vitest.mjs'), 'run', ...flags, ...args], {
    cwd: projectDir,
    env: { ...quietEnv, CI: 'true', ...settings, ...env },
  })
  return countResults(existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : [], code)
}

/**
 * Runs test files. With `stopAtFailure`, they start in the given order.
 *
 * @param {string} name
 * @param {import('./testFiles.mjs').TestFile[]} files
 * @param {Options & { stopAtFailure?: boolean }} [options]
 */
export async function runFiles(name, files, { stopAtFailure = false, ...options } = {}) {
  const args = [...(stopAtFailure ? ['--bail=1'] : []), ...files.map(({ path }) => path)]
  const results = await runSuites([...new Set(files.map(({ suite }) => suite))], { ...options, name, args })
  // Vitest reports the tests that it cancelled as skipped.
  return stopAtFailure && results.failed > 0 ? { ...results, skipped: [] } : results
}
