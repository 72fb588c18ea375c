import { runChecks } from './checks.mjs'
import { prepare } from './prepare.mjs'
import { main, say, seconds } from './runStep.mjs'
import { runSuite } from './suites.mjs'
import { ensureChromium, ensureEtcd } from './testTools.mjs'

/** `npm test`: everything, from a fresh clone on. The last line is the sum: `N passed, N failed`. */
await main(async () => {
  await prepare({ pages: true, tests: true })
  await ensureEtcd()
  await ensureChromium()
  const suites = []
  // Those two measure no time, and each leaves half a core idle.
  for (const projects of [['unit'], ['postgresql', 'simulation'], ['integration']]) {
    suites.push(...(await Promise.all(projects.map(runSuite))))
  }
  // Tests in the browser mostly wait, and the checks take what they leave.
  const [inBrowser, checks] = await Promise.all([runSuite('e2e'), runChecks()])
  suites.push(inBrowser, ...checks.map((check) => ({ passed: Number(check.passed), failed: Number(!check.passed) })))
  const [passed, failed] = ['passed', 'failed'].map((count) => suites.reduce((sum, suite) => sum + suite[count], 0))
  say(`test: ${seconds(performance.now())}`)
  process.exitCode = failed === 0 ? 0 : 1
  process.stdout.write(`${passed} passed, ${failed} failed\n`)
})
