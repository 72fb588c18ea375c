import { existsSync, readFileSync } from 'node:fs'
import { at } from './project.mjs'

/** @typedef {Record<string, { version?: string, os?: string[], dev?: boolean, optional?: boolean, devOptional?: boolean }>} Packages */

/**
 * Reads the packages of a lock file, by installation path. A missing file has none.
 *
 * @param {string} file
 * @returns {Packages}
 */
export function packagesOf(file) {
  if (!existsSync(at(file))) return {}
  const { '': _project, ...packages } = JSON.parse(readFileSync(at(file), 'utf8')).packages ?? {}
  return packages
}

/**
 * Optional packages may be absent, because most of them are binaries for other platforms.
 *
 * @param {Packages} locked
 * @param {Packages} installed
 */
export function matchesLock(locked, installed) {
  return Object.entries(locked).every(([path, { version, optional, devOptional }]) =>
    path in installed ? installed[path]?.version === version : optional || devOptional,
  )
}
