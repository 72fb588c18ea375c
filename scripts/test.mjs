import { checks, runCheck } from './checks.mjs'
import { prepare } from './prepare.mjs'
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

/** @type {Record<string, () => Promise<import('./testResults.mjs').Results[]>>} */
const scripts = {
  lint: () => Promise.all(checks.lint.map(runCheck)),
  typecheck: () => Promise.all(checks.typecheck.map(runCheck)),
  unit: async () => [await runSuites(['unit'], { args })],
  verify: () => afterChecks(scripts.unit),
  systems: async () => [await runSuites(['systems'], { args })],
  acceptance: async () => [await runSuites(allSuites, { args, env: { ETCDSCOPE_TEST_LONG: '1' } })],
  async test() {
    if (args.length > 0) return [await runSuites(allSuites, { args })]
    return afterChecks(async () => [await runSuites(['unit', 'simulation']), await runSuites(productSuites)])
  },
}
/** These need the built product or an external program. */
const productSuites = ['postgresql', 'integration', 'e2e', 'acceptance']
const allSuites = ['unit', 'simulation', ...productSuites, 'systems']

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
