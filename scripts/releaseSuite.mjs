import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { dirname } from 'node:path'
import { clearFailures, failureLine, readFailures } from './failures.mjs'
import { projectDir } from './project.mjs'

/** These variables shorten a test, select its seeds or replace its programs, so a release check must not inherit them. */
const changesTests = /^(ETCDSCOPE_TEST_|ACCEPTANCE_|SIMULATION_|ETCD_BIN$)/
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP']

/**
 * Runs the shell command of a suite, writes its output to a file, counts its tests and names its failures.
 *
 * @param {string} command
 * @param {string} logFile
 */
export async function runReleaseSuite(command, logFile) {
  clearFailures()
  mkdirSync(dirname(logFile), { recursive: true })
  const log = openSync(logFile, 'w')
  const inherited = Object.entries(process.env).filter(([name]) => !changesTests.test(name))
  const env = { ...Object.fromEntries(inherited), ETCDSCOPE_TEST_NO_SKIP: '1', NO_COLOR: '1' }
  // Neither the shell nor npm stops its children, so the suite gets a process group that can be signalled as a whole.
  const child = spawn('bash', ['-c', command], { cwd: projectDir, env, detached: true, stdio: ['ignore', log, log] })
  closeSync(log)
  const stop = (/** @type {NodeJS.Signals} */ signal) => {
    process.kill(-child.pid, signal)
    process.exit(128 + constants.signals[signal])
  }
  for (const signal of signals) process.on(signal, stop)
  const [code] = await once(child, 'close')
  for (const signal of signals) process.off(signal, stop)
  return { ...countTests(readFileSync(logFile, 'utf8'), code), failures: readFailures().map(failureLine) }
}

/**
 * Reads the last totals in a log. A skipped test counts as failed, and so does a run that passes no test or that fails
 * outside its tests.
 *
 * @param {string} output
 * @param {number | null} exitCode
 */
function countTests(output, exitCode) {
  const totals = [...output.matchAll(/^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/gm)].at(-1) ?? []
  const [, passed = 0, failed = 0, skipped = 0] = totals.map((count) => Number(count ?? 0))
  const isBroken = exitCode !== 0 || passed === 0
  return { passed, failed: Math.max(failed + skipped, Number(isBroken)) }
}
