import { availableParallelism } from 'node:os'
import { affectedTests } from './affectedTests.mjs'
import { withBusyCores } from './busyCores.mjs'
import { changedFiles } from './changedFiles.mjs'
import { checks, runCheck } from './checks.mjs'
import { clearFailures, failureLine, readFailures } from './failures.mjs'
import { prepare } from './prepare.mjs'
import { main, printLine, seconds } from './runStep.mjs'
import { runFiles, runSuites } from './suites.mjs'
import { allSuites, isQuick, listTestFiles, programSuites } from './testFiles.mjs'
import { summarize } from './testResults.mjs'

/** @typedef {import('./testResults.mjs').Results} Results */

/** Runs the npm script that the first argument names. Further arguments go to Vitest. */
const [script = 'test', ...args] = process.argv.slice(2)
/** What a run did not test, and what failed. These lines are printed above the totals. */
const notes = []

const hasFailed = (/** @type {Results[]} */ results) => results.some(({ failed }) => failed > 0)
const runChecks = () => Promise.all([...checks.typecheck, ...checks.lint].map(runCheck))

/** Builds the web UI during the static checks, because neither keeps every core busy until its end. */
async function checkAndBuild() {
  const [checked, built] = await Promise.allSettled([runChecks(), prepare({ webUi: true })])
  if (built.status === 'rejected') throw built.reason
  return checked.value
}

/** Runs the static checks, and then the tests. After a failed check, only CI continues, to report everything at once. */
async function afterChecks(check, runTests) {
  const checked = await check()
  if (hasFailed(checked) && !process.env.CI) return checked
  return [...checked, ...(await runTests())]
}

async function runQuickTier() {
  const files = listTestFiles()
  notes.push(
    `Left out: ${files.filter((file) => !isQuick(file)).length} of ${files.length} test files, which are slow or need programs such as etcd, PostgreSQL or Chromium.`,
    '"npm test -- --all" runs them, and "npm run test:changed" runs those that your changes can affect.',
  )
  return [await runFiles('quick', files.filter(isQuick))]
}

/** Runs every file. The replays use the CPU time that the other tests leave while they wait (ADR 0067). */
function runAll() {
  const replays = listTestFiles().filter(({ tags }) => tags.includes('replay'))
  const env = { ETCDSCOPE_TEST_BACKGROUND: '1', VITEST_MAX_WORKERS: '1' }
  const others = listTestFiles().filter(({ tags }) => !tags.includes('replay'))
  return Promise.all([runFiles('all', others), runFiles('replays', replays, { env })])
}

/** Runs the suites with real programs on a machine that is overloaded on purpose. It does not gate a release. */
async function runUnderLoad() {
  await prepare({ webUi: true })
  const env = { VITEST_MAX_WORKERS: String(Math.min(8, 2 * availableParallelism())) }
  return [await withBusyCores(() => runSuites(programSuites, { args, env }))]
}

/** Stops at the first failure. The tests that are nearest to the change run even before the static checks. */
async function runChanged() {
  const changed = changedFiles(args[0])
  printLine(`Changed files: ${changed.length}`)
  const files = listTestFiles()
  const stages = affectedTests(changed, files)
  const leftOut = files.length - Object.values(stages).flat().length
  const results = []
  for (const [name, selected] of Object.entries(stages)) {
    if (name === 'quick') results.push(...(await checkAndBuild()))
    if (selected.length > 0 && !hasFailed(results))
      results.push(await runFiles(name, selected, { stopAtFailure: true }))
    if (hasFailed(results)) {
      notes.push('The run stopped at its first failure.')
      return results
    }
  }
  if (leftOut > 0) notes.push(`Left out: ${leftOut} of ${files.length} test files, which the changes cannot affect.`)
  return results
}

/** @type {Record<string, () => Promise<Results[]>>} */
const scripts = {
  lint: () => Promise.all(checks.lint.map(runCheck)),
  typecheck: () => Promise.all(checks.typecheck.map(runCheck)),
  unit: async () => [await runSuites(['unit'], { args })],
  verify: () => afterChecks(runChecks, scripts.unit),
  changed: runChanged,
  load: runUnderLoad,
  systems: async () => [await runSuites(['systems'], { args })],
  acceptance: async () => [await runSuites(allSuites, { args, isLong: true })],
  async test() {
    if (args.join() === '--all') return afterChecks(checkAndBuild, runAll)
    if (args.length > 0) return [await runSuites(allSuites, { args })]
    return afterChecks(checkAndBuild, runQuickTier)
  },
}

await main(async () => {
  const run = scripts[script]
  if (run === undefined) throw new Error(`There is no test script named ${script}.`)
  await prepare({ webUi: false })
  const failOnSkip = process.env.ETCDSCOPE_TEST_NO_SKIP === '1'
  clearFailures()
  const results = await run()
  notes.push(...readFailures().map(failureLine))
  const { lines, failed } = summarize(results, { failOnSkip, slowest: process.env.CI ? 20 : 3, notes })
  printLine(`Finished in ${seconds(performance.now())}.`)
  process.stdout.write(`${lines.join('\n')}\n`)
  process.exitCode = failed === 0 ? 0 : 1
})
