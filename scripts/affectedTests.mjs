import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { isModule, reachedFrom, withTestModules } from './importGraph.mjs'
import { at } from './project.mjs'
import { inProcessSuites, isQuick } from './testFiles.mjs'
import { isWebUiNeeded } from './webUiNeeded.mjs'

/** @typedef {import('./testFiles.mjs').TestFile} TestFile */

/** The distance of a test that a change can affect, although no chain of imports connects them. */
const far = 100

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
  const ranked = tests.map((test) => ({ test, ...relationOf(test, changed) }))
  ranked.sort((a, b) => Number(isQuick(b.test)) - Number(isQuick(a.test)) || a.distance - b.distance)
  for (const { test, distance, isNear } of ranked) {
    const isInProcess = inProcessSuites.includes(test.suite)
    if (isNear && isInProcess) stages.nearest.push(test)
    else if (isQuick(test)) stages.quick.push(test)
    else if (isNear) stages.nearPrograms.push(test)
    else if (distance <= far) stages[isInProcess ? 'slow' : 'programs'].push(test)
  }
  return stages
}

/** A test is near if it or its support code uses a changed file directly, or if it is named after the file's module. */
function relationOf(test, changed) {
  const ownModules = withTestModules([test.path])
  const reached = reachedFrom(ownModules)
  const text = ownModules.map((file) => readFileSync(at(file), 'utf8')).join('\n')
  const servesUi = isWebUiNeeded([at(test.path)])

  const distanceTo = (file) => {
    if (reached.has(file)) return reached.get(file)
    if (file.endsWith('.md')) return text.includes(posix.basename(file)) ? 1 : Number.MAX_VALUE
    if (file.startsWith('app/') && servesUi) return test.suite === 'e2e' ? 1 : far
    if (servesUi && file.startsWith('lib/')) return far
    if (isFullyKnown(file)) return Number.MAX_VALUE
    return text.includes(posix.basename(file)) ? 1 : far
  }
  const distances = changed.map(distanceTo)
  const isNear = changed.some((file, i) => distances[i] <= 1 || (distances[i] <= far && isNamedAfter(test, file)))
  return { distance: Math.min(Number.MAX_VALUE, ...distances), isNear }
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

/** For `lib/doctor/checks/voters.ts`, these are the tests with a folder or file named `doctor` or `voters`. */
function isNamedAfter(test, file) {
  const namesOf = (path) => path.replace(/\..*$/, '').split('/')
  const [top, module, ...rest] = namesOf(file)
  return top === 'lib' && namesOf(test.path).some((name) => name === module || name === rest.at(-1))
}
