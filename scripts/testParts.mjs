import { readFileSync } from 'node:fs'
import { at } from './project.mjs'

/**
 * The parts of the complete run. `files` is a regular expression for the start of a path below `tests`.
 *
 * @type {{ name: string, files: string, withChecks?: boolean }[]}
 */
export const parts = JSON.parse(readFileSync(at('.ci/suites.json'), 'utf8')).parts

/**
 * Returns the first part that matches a test file, so that no file runs twice.
 *
 * @param {string} path
 */
export const partOf = (path) => parts.find(({ files }) => new RegExp(`^tests/(${files})`).test(path))
