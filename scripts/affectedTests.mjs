import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { isModule, reachedFrom, withTestModules } from './importGraph.mjs'
import { at } from './project.mjs'
import { inProcessSuites, isQuick } from './testFiles.mjs'
import { isWebUiNeeded } from './webUiNeeded.mjs'

/** @typedef {import('./testFiles.mjs').TestFile} TestFile */

/** The distance of a test that a change can affect, although no chain of imports connects them. */
const far = 100
const unaffected = far + 1

/**
 * Selects the tests that the changed files can affect, and puts them into stages. A stage is more likely to fail, or
 * cheaper, than the next. The whole quick tier is included, because some of its tests read the source as text.
 *
 * @param {string[]} changed
 * @param {TestFile[]} tests
 * @returns {Record<'nearest' | 'quick' | 'nearPrograms' | 'slow' | 'programs', TestFile[]>}
 */
export function affectedTests(changed, tests) {
  const stages = { nearest: [], quick: [], nearPrograms: [], slow: [], programs: [] }
  const distances = tests.map((test) => distancesOf(test, changed))
  const shortest = changed.map((_, i) => Math.min(far - 1, ...distances.map((row) => row[i])))
  const ranked = tests.map((test, t) => {
    const affecting = changed.filter((_, i) => distances[t][i] <= far)
    const sharedNames = Math.max(0, ...affecting.map((file) => countSharedNames(test, file)))
    // A test is near if it is named after a changed module, or if no other test has a shorter way to that module.
    const isNear = sharedNames > 0 || distances[t].some((distance, i) => distance <= Math.max(1, shortest[i]))
    return { test, sharedNames, isNear, distance: Math.min(unaffected, ...distances[t]), cost: Number(!isQuick(test)) }
  })
  ranked.sort((a, b) => b.sharedNames - a.sharedNames || a.cost - b.cost || a.distance - b.distance)
  for (const { test, distance, isNear } of ranked) {
    const isInProcess = inProcessSuites.includes(test.suite)
    if (isNear && isInProcess) stages.nearest.push(test)
    else if (isQuick(test)) stages.quick.push(test)
    else if (isNear) stages.nearPrograms.push(test)
    else if (distance <= far) stages[isInProcess ? 'slow' : 'programs'].push(test)
  }
  return stages
}

/** Returns the number of imports from a test, or from its support code, to each changed file. */
function distancesOf(test, changed) {
  const ownModules = withTestModules([test.path])
  const reached = reachedFrom(ownModules)
  const text = ownModules.map((file) => readFileSync(at(file), 'utf8')).join('\n')
  const servesUi = isWebUiNeeded([at(test.path)])

  return changed.map((file) => {
    if (reached.has(file)) return reached.get(file)
    if (file.endsWith('.md')) return text.includes(posix.basename(file)) ? 1 : unaffected
    if (servesUi && file.startsWith('app/')) return test.suite === 'e2e' ? 1 : far
    if (servesUi && file.startsWith('lib/')) return far
    if (isFullyKnown(file)) return unaffected
    return text.includes(posix.basename(file)) ? 1 : far
  })
}

/** Vitest loads these files for every test. */
const testSetup = ['vitest.config.ts', 'tests/support/typeScriptLoader.mjs']

/**
 * Whether the import graph shows every use of a file. It does not for fixtures, settings, migrations and build scripts.
 * The former users of a deleted module are unknown too.
 */
function isFullyKnown(file) {
  if (/^app\/.*\.css$|\.test\.tsx?$/.test(file)) return true
  if (!/^(app|lib|tests)\//.test(file) || !isModule(file) || !existsSync(at(file))) return false
  return !reachedFrom(testSetup).has(file)
}

/** Counts the folder and file names, such as `store` and `retention`, that a test's path shares with a file in `lib`. */
function countSharedNames(test, file) {
  const namesOf = (path) => path.replace(/\..*$/, '').split('/')
  const [top, module, ...rest] = namesOf(file)
  const shared = namesOf(test.path).filter((name) => name === module || rest.includes(name))
  // Many modules have a folder such as `rules` or `engine`, so an inner folder does not count on its own.
  return top === 'lib' && (shared.includes(module) || shared.includes(rest.at(-1))) ? shared.length : 0
}
