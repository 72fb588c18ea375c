import { existsSync, readFileSync } from 'node:fs'
import { at } from './project.mjs'

/** @typedef {Record<string, { name?: string, version?: string, resolved?: string, integrity?: string, os?: string[], dev?: boolean, optional?: boolean, devOptional?: boolean }>} Packages */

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
 * @param {{ testTools?: boolean }} [options] Without `testTools`, linters and test tools may be absent too.
 */
export function matchesLock(locked, installed, { testTools = true } = {}) {
  return Object.entries(locked).every(([path, { version, dev, optional, devOptional }]) => {
    if (path in installed) return installed[path]?.version === version
    if (buildTools.some((name) => path === `node_modules/${name}`)) return false
    return optional || devOptional || (dev && !testTools)
  })
}

/** The development dependencies that a build needs. Next.js would install TypeScript and these types by itself. */
export const buildTools = [
  '@tailwindcss/postcss',
  '@types/node',
  '@types/react',
  '@types/react-dom',
  'esbuild',
  'postcss',
  'tailwindcss',
  'typescript',
]

/** Stands for a default registry whose address npm does not print. npm replaces it before it downloads. */
export const placeholderHost = 'registry.invalid'

/**
 * Adds the usual address of each package in the registry that npm is configured to use for it.
 *
 * @param {Packages} packages
 * @param {Record<string, string | null>} registries By the name of npm's setting. An unknown address is null.
 * @returns {Packages}
 */
export function withAddresses(packages, registries) {
  const entries = Object.entries(packages).map(([path, entry]) => {
    // The project itself and bundled packages have no hash, and are not downloaded.
    if (entry.integrity === undefined) return [path, entry]
    const name = entry.name ?? path.split('node_modules/').at(-1)
    const segments = name.split('/')
    const ofScope = registries[`${segments[0]}:registry`]
    if (ofScope === null) return [path, entry]
    const registry = (ofScope ?? registries.registry ?? `https://${placeholderHost}`).replace(/\/$/, '')
    return [path, { resolved: `${registry}/${name}/-/${segments.at(-1)}-${entry.version}.tgz`, ...entry }]
  })
  return Object.fromEntries(entries)
}
