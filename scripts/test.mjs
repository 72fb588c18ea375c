import { readdirSync } from 'node:fs'
import { checks, runCheck } from './checks.mjs'
import { prepare } from './prepare.mjs'
import { at } from './project.mjs'
import { main, printLine, seconds } from './runStep.mjs'
import { runSuites } from './suites.mjs'
import { summarize } from './testResults.mjs'

/** Runs the npm script that the first argument names. Further arguments go to Vitest. */
const [script = 'test', ...args] = process.argv.slice(2)
const allChecks = [...checks.typecheck, ...checks.lint]

/** Runs the static checks, and then the tests. After a failed check, only CI continues, to report everything at once. */
async function afterChecks(runTests) {
  const checked = await Promise.all(allChecks.map(runCheck))
  if (checked.some(({ failed }) => failed > 0) && !process.env.CI) return checked
  return [...checked, ...(await runTests())]
}

/** These unit tests replay recordings on a fake clock, so a small share of a core cannot change their results. */
const replays = ['incidents', 'members']

/** Runs every suite. Browsers and servers often wait, so the replays run beside them at a lower priority. */
async function runAllSuites() {
  const others = readdirSync(at('tests/unit')).filter((name) => !replays.includes(name))
  const filters = (names) => names.map((name) => `tests/unit/${name}${name.includes('.') ? '' : '/'}`)
  const inBackground = { args: filters(replays), env: { VITEST_MAX_WORKERS: '1' }, nice: 15 }
  return [
    await runSuites(inProcessSuites, { args: ['tests/simulation/', ...filters(others)] }),
    await runSuites(['integration', 'acceptance']),
    ...(await Promise.all([runSuites(['postgresql', 'e2e', 'systems']), runSuites(['unit'], inBackground)])),
  ]
}

/** @type {Record<string, () => Promise<import('./testResults.mjs').Results[]>>} */
const scripts = {
  lint: () => Promise.all(checks.lint.map(runCheck)),
  typecheck: () => Promise.all(checks.typecheck.map(runCheck)),
  unit: async () => [await runSuites(['unit'], { args })],
  verify: () => afterChecks(scripts.unit),
  systems: async () => [await runSuites(['systems'], { args })],
  acceptance: async () => [await runSuites(allSuites, { args, env: { ETCDSCOPE_TEST_LONG: '1' } })],
  async test() {
    if (args.join() === '--all') return afterChecks(runAllSuites)
    if (args.length > 0) return [await runSuites(allSuites, { args })]
    return afterChecks(async () => [await runSuites(inProcessSuites), await runSuites(productSuites)])
  },
}
const inProcessSuites = ['unit', 'simulation']
/** These need the built product or an external program. */
const productSuites = ['postgresql', 'integration', 'e2e', 'acceptance']
const allSuites = [...inProcessSuites, ...productSuites, 'systems']

await main(async () => {
  const run = scripts[script]
  if (run === undefined) throw new Error(`There is no test script named ${script}.`)
  await prepare({ webUi: false })
  const failOnSkip = process.env.ETCDSCOPE_TEST_NO_SKIP === '1'
  const { lines, failed } = summarize(await run(), { failOnSkip, slowest: process.env.CI ? 20 : 3 })
  printLine(`Finished in ${seconds(performance.now())}.`)
  process.stdout.write(`${lines.join('\n')}\n`)
  process.exitCode = failed === 0 ? 0 : 1
})
