import { at } from './project.mjs'
import { readCheckout, readResults, releaseSuites, resultsFile, statusOf, writeResult } from './releaseResults.mjs'
import { runReleaseSuite } from './releaseSuite.mjs'
import { main, printLine, ScriptError, seconds } from './runStep.mjs'

/** `npm run release:check [SUITE…]` and `npm run release:status`. docs/development/releasing.md describes them. */
const [action, ...names] = process.argv.slice(2)

/** Runs the named suites, or else all that have no current pass. It stops at the first failure. */
async function check() {
  const known = releaseSuites.map(({ name }) => name)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new ScriptError(`There is no suite named ${unknown}. Use ${known.join(', ')}.`)
  const checkout = readCheckout()
  for (const suite of releaseSuites) {
    const isWanted = names.length > 0 ? names.includes(suite.name) : statusOf(suite, checkout) !== 'passed'
    if (isWanted) await runAndRecord(suite, checkout)
  }
  printTable(checkout)
  printLine(`The results are in ${resultsFile}. Commit that file.`)
}

/**
 * @param {import('./releaseResults.mjs').Suite} suite
 * @param {import('./releaseResults.mjs').Checkout} checkout
 */
async function runAndRecord(suite, checkout) {
  const { name, command, selection } = suite
  const log = `.cache/release/${name}.log`
  printLine(`Running ${name}. Its log is ${log}.`)
  const startedMs = performance.now()
  const { passed, failed, failures } = await runReleaseSuite(command, at(log))
  const ms = performance.now() - startedMs
  if (readCheckout().source !== checkout.source)
    throw new ScriptError(`The source changed while ${name} ran, so its result was not recorded.`)
  writeResult(suite, {
    result: failed === 0 ? 'pass' : 'fail',
    commit: checkout.commit,
    source: checkout.source,
    date: new Date().toISOString(),
    seconds: Math.round(ms / 1000),
    passed,
    failed,
    ...(failures.length > 0 && { failures }),
    command,
    selection,
  })
  printLine(`  ${passed} passed, ${failed} failed in ${seconds(ms)}`)
  for (const failure of failures) printLine(`  ${failure}`)
  if (failed > 0) throw new ScriptError(`The suite ${name} failed. Read ${log}.`)
}

/** Prints the results, and fails unless every suite has passed on this source. */
function status() {
  const checkout = readCheckout()
  printTable(checkout)
  const open = releaseSuites.filter((suite) => statusOf(suite, checkout) !== 'passed').map(({ name }) => name)
  if (open.length > 0)
    throw new ScriptError(`These suites have not passed on this source: ${open.join(', ')}. Run npm run release:check.`)
}

/** @param {import('./releaseResults.mjs').Checkout} checkout */
function printTable(checkout) {
  const results = readResults()
  const width = Math.max(...releaseSuites.map(({ name }) => name.length))
  for (const suite of releaseSuites) {
    const columns = [suite.name.padEnd(width), statusOf(suite, checkout).padEnd(7)]
    const last = results[suite.name]
    if (last !== undefined) {
      const counts = `${last.passed} passed, ${last.failed} failed in ${seconds(last.seconds * 1000)}`
      columns.push(last.commit.slice(0, 8), last.date.slice(0, 10), counts)
    }
    process.stdout.write(`${columns.join('  ').trimEnd()}\n`)
    for (const failure of last?.failures ?? []) process.stdout.write(`  ${failure}\n`)
  }
}

await main(action === 'check' ? check : status)
