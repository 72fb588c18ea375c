import { availableParallelism } from 'node:os'
import { affectedTests } from './affectedTests.mjs'
import { withBusyCores } from './busyCores.mjs'
import { changedFiles } from './changedFiles.mjs'
import { checks, runCheck } from './checks.mjs'
import { clearFailures, failureLine, readFailures } from './failures.mjs'
import { prepare } from './prepare.mjs'
import { main, printLine, ScriptError, seconds } from './runStep.mjs'
import { runStages } from './stages.mjs'
import { runFiles, runSuites } from './suites.mjs'
import { allSuites, gateOf, isQuick, listTestFiles, programSuites } from './testFiles.mjs'
import { partOf, parts } from './testParts.mjs'
import { summarize } from './testResults.mjs'

/** @typedef {import('./testResults.mjs').Results} Results */

/** Runs the npm script that the first argument names. Further arguments go to Vitest. */
const [script = 'test', ...args] = process.argv.slice(2)
/** What a run did not test, and what failed. These lines are printed above the totals. */
const notes = []
const failOnSkip = process.env.ETCDSCOPE_TEST_NO_SKIP === '1'
const allChecks = [...checks.typecheck, ...checks.lint]

const hasFailed = (/** @type {Results[]} */ results) => results.some(({ failed }) => failed > 0)
const runChecks = (selected = allChecks) => Promise.all(selected.map(runCheck))

/** Builds the web UI during the static checks, because neither keeps every core busy until its end. */
async function checkAndBuild(selected = allChecks) {
  const [checked, built] = await Promise.allSettled([runChecks(selected), prepare({ webUi: true })])
  if (built.status === 'rejected') throw built.reason
  return checked.value
}

/** @param {import('./stages.mjs').Stages} stages */
async function inStages(stages) {
  const run = await runStages(stages, { failOnSkip })
  notes.push(...run.notes)
  return run.results
}

function runQuickTier() {
  const files = listTestFiles()
  notes.push(
    `Left out: ${files.filter((file) => !isQuick(file)).length} of ${files.length} test files, which are slow or need programs such as etcd, PostgreSQL or Chromium.`,
    '"npm test -- --all" runs them, and "npm run test:changed" runs those that your changes can affect.',
    'Both also check the import rules and look for unused code.',
  )
  return inStages({
    checks: () => checkAndBuild(allChecks.filter(({ isSlow }) => !isSlow)),
    quick: () => runFiles('quick', files.filter(isQuick)),
  })
}

/** Runs what every change must pass (ADR 0067). */
function runGate() {
  const files = listTestFiles()
  const { inProcess, core } = gateOf(files)
  const leftOut = files.length - inProcess.length - core.length
  notes.push(`Left out: ${leftOut} of ${files.length} test files. "npm test -- --all" runs them.`)
  return inStages({
    checks: checkAndBuild,
    'in-process': () => runFiles('in-process', inProcess),
    core: () => runFiles('core', core),
  })
}

const runAll = () => inStages({ checks: checkAndBuild, all: () => runFiles('all', listTestFiles()) })

/** @param {string} name */
function runPart(name) {
  const part = parts.find((one) => one.name === name)
  if (part === undefined)
    throw new ScriptError(`There is no part named "${name}". Use ${parts.map((one) => one.name).join(', ')}.`)
  const files = listTestFiles().filter(({ path }) => partOf(path) === part)
  return inStages({ ...(part.withChecks && { checks: checkAndBuild }), [name]: () => runFiles(name, files) })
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
  verify: () => inStages({ checks: runChecks, unit: scripts.unit }),
  changed: runChanged,
  load: runUnderLoad,
  systems: async () => [await runSuites(['systems'], { args })],
  acceptance: async () => [await runSuites(allSuites, { args, isLong: true })],
  async test() {
    // Without `--`, npm keeps a flag as a setting of its own, and only the quick tier would run.
    const keptByNpm = ['gate', 'all', 'part'].find((flag) => process.env[`npm_config_${flag}`] !== undefined)
    if (keptByNpm !== undefined)
      throw new ScriptError(`npm did not pass on --${keptByNpm}. Put -- before it: npm test -- --${keptByNpm}`)
    if (args.length === 0) return runQuickTier()
    if (args.join() === '--gate') return runGate()
    if (args.join() === '--all') return runAll()
    if (args[0] === '--part') return runPart(args.slice(1).join(' '))
    return [await runSuites(allSuites, { args })]
  },
}

await main(async () => {
  const run = scripts[script]
  if (run === undefined) throw new Error(`There is no test script named ${script}.`)
  await prepare({ webUi: false })
  clearFailures()
  const results = await run()
  notes.push(...readFailures().map(failureLine))
  const slowest = ['--gate', '--all', '--part'].includes(args[0]) ? Number.POSITIVE_INFINITY : 3
  const { lines, failed } = summarize(results, { failOnSkip, slowest, notes })
  printLine(`Finished in ${seconds(performance.now())}.`)
  process.stdout.write(`${lines.join('\n')}\n`)
  process.exitCode = failed === 0 ? 0 : 1
})
