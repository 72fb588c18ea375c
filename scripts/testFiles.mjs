import { readdirSync, readFileSync } from 'node:fs'
import { sep } from 'node:path'
import { at } from './project.mjs'

/** These suites call the code in the test's own process. */
export const inProcessSuites = ['unit', 'simulation']
/** The suites that `npm test` takes its files from. */
export const quickSuites = ['smoke', ...inProcessSuites]
/** These suites run against real programs. */
export const programSuites = ['postgresql', 'integration', 'e2e', 'acceptance', 'systems']
export const allSuites = [...quickSuites, ...programSuites]

/** @typedef {{ path: string, suite: string, tags: string[] }} TestFile `path` is relative to the project. */

/**
 * Lists the test files, without those that only `npm run test:acceptance` runs.
 *
 * @returns {TestFile[]}
 */
export function listTestFiles() {
  return allSuites.flatMap((suite) =>
    readdirSync(at('tests', suite), { recursive: true, encoding: 'utf8' })
      .filter((name) => /(?<!\.long)\.test\.tsx?$/.test(name))
      .map((name) => `tests/${suite}/${name.replaceAll(sep, '/')}`)
      .map((path) => ({ path, suite, tags: moduleTagsOf(path) })),
  )
}

function moduleTagsOf(path) {
  return [...readFileSync(at(path), 'utf8').matchAll(/^\/\/ @module-tag (\S+)/gm)].map(([, tag]) => tag)
}

/**
 * A tag says that a file is slow or needs a program. Either keeps it out of the quick tier.
 *
 * @param {TestFile} file
 */
export const isQuick = ({ suite, tags }) => quickSuites.includes(suite) && tags.length === 0

/**
 * Returns the files of the gate by stage. They depend neither on the changes nor on the speed of the machine.
 *
 * @param {TestFile[]} files
 */
export const gateOf = (files) => ({
  inProcess: files.filter(({ suite, tags }) => quickSuites.includes(suite) && !tags.includes('exhaustive')),
  core: files.filter(({ suite, tags }) => programSuites.includes(suite) && tags.includes('gate')),
})
