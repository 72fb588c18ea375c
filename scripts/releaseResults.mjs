import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { at, projectDir } from './project.mjs'
import { ScriptError } from './runStep.mjs'
import { listTestFiles } from './testFiles.mjs'
import { partOf, parts } from './testParts.mjs'

/**
 * @typedef {{ name: string, command: string, selection?: string }} Suite `selection` is the hash of a part's list of files.
 * @typedef {{ commit: string, source: string }} Checkout `source` is the hash of the files that go into a release.
 * @typedef {Checkout & { result: 'pass' | 'fail', date: string, seconds: number, passed: number, failed: number, failures?: string[], command: string, selection?: string }} Result
 */

export const resultsFile = '.ci/release-results.json'

const readJson = (/** @type {string} */ file) => JSON.parse(readFileSync(at(file), 'utf8'))
const git = (/** @type {string[]} */ ...args) =>
  execFileSync('git', args, { cwd: projectDir, encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY })

/** @type {{ source: string[], release: Suite[] }} `source` has git pathspecs. */
const { source, release } = readJson('.ci/suites.json')

/** @param {(typeof parts)[number]} part */
function suiteOf(part) {
  const paths = listTestFiles().flatMap(({ path }) => (partOf(path) === part ? path : []))
  const selection = createHash('sha256')
    .update(JSON.stringify([part.withChecks === true, paths.sort()]))
    .digest('hex')
  return { name: part.name, command: `npm test -- --part ${part.name}`, selection }
}

/** The suites that a release must pass, in the order in which they run. */
export const releaseSuites = [...release, ...parts.map(suiteOf)]

/**
 * Identifies the source by its files instead of its commit, so that a result outlasts a rebase, a shallow clone and the
 * commit of the result itself. Throws if the source has uncommitted changes.
 *
 * @returns {Checkout}
 */
export function readCheckout() {
  const changes = git('status', '--porcelain', '--untracked-files=all', '--', ...source)
  if (changes !== '') throw new ScriptError(`The source has uncommitted changes.\n${changes.trimEnd()}`)
  // Without changes, the index lists the same modes, object IDs and paths as the trees of the commit.
  const files = git('ls-files', '--stage', '-z', '--', ...source)
  return { commit: git('rev-parse', 'HEAD').trim(), source: createHash('sha256').update(files).digest('hex') }
}

/** @returns {Record<string, Result>} The last result of each suite, by its name. */
export function readResults() {
  return existsSync(at(resultsFile)) ? readJson(resultsFile) : {}
}

/**
 * Replaces the result of a suite, and drops those of suites that no longer exist.
 *
 * @param {Suite} suite
 * @param {Result} result
 */
export function writeResult(suite, result) {
  const results = { ...readResults(), [suite.name]: result }
  const ordered = Object.fromEntries(releaseSuites.map(({ name }) => [name, results[name]]))
  writeFileSync(at(resultsFile), `${JSON.stringify(ordered, null, 2)}\n`)
}

/**
 * A result is stale if it is for another source, another command or another list of files.
 *
 * @param {Suite} suite
 * @param {Checkout} checkout
 * @returns {'passed' | 'failed' | 'stale' | 'missing'}
 */
export function statusOf(suite, checkout) {
  const last = readResults()[suite.name]
  if (last === undefined) return 'missing'
  if (last.source !== checkout.source || last.command !== suite.command || last.selection !== suite.selection)
    return 'stale'
  return last.result === 'pass' ? 'passed' : 'failed'
}
