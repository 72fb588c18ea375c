import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { relative } from 'node:path'
import { at, projectDir } from './project.mjs'

/** Lists what failed in the last run, for its closing lines and for the release results. */

/** @typedef {{ name: string, isSetup: boolean }} Failure `isSetup` means that the test could not arrange its situation. */

const listFile = at('.cache/test-results/failures.jsonl')

export const clearFailures = () => rmSync(listFile, { force: true })

/** @param {Failure} failure */
export function recordFailure(failure) {
  mkdirSync(at('.cache/test-results'), { recursive: true })
  appendFileSync(listFile, `${JSON.stringify(failure)}\n`)
}

/** @returns {Failure[]} */
export function readFailures() {
  const lines = existsSync(listFile) ? readFileSync(listFile, 'utf8').split('\n') : []
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line))
}

/** @param {Failure} failure */
export const failureLine = ({ name, isSetup }) => `${isSetup ? 'Setup failed' : 'Failed'}: ${name}`

/** Returns the folder for the logs of a test file's programs. */
export const evidenceFolderOf = (/** @type {string} */ testFile) =>
  at('.cache/test-results/evidence', relative(projectDir, testFile))
