import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { at } from './project.mjs'
import { serverBundle } from './serverBundle.mjs'

// Finds the modules that a module loads at run time. All paths are relative to the project, and use forward slashes.

const typeOnlyImport = /^(?:import|export) type [^'=]*? from '[^']*'/gm
const quotedPath = /'((?:\.\.?|@)\/[^'\s]*|[\w/]+\.(?:m?js|ts))'/g
const endings = ['', '.ts', '.tsx', '/index.ts']

export const isModule = (path) => /\.(tsx?|mjs)$/.test(path)

/** @type {Map<string, string[]>} */
const cache = new Map()

/**
 * Returns the modules that a file imports, or names in a string in order to start them as a process or a thread.
 * A program in `dist` stands for its entry point.
 *
 * @param {string} file
 */
function modulesUsedBy(file) {
  if (!cache.has(file)) {
    const text = readFileSync(at(file), 'utf8').replace(typeOnlyImport, '')
    cache.set(file, [...new Set([...text.matchAll(quotedPath)].flatMap(([, path]) => resolve(path, file) ?? []))])
  }
  return cache.get(file)
}

function resolve(path, from) {
  const program = /(?:^|dist\/)(\w+)\.js$/.exec(path)?.[1]
  if (program !== undefined) return serverBundle.entryPoints[program]
  const besideFile = posix.join(posix.dirname(from), path)
  const bases = path.startsWith('.') ? [besideFile] : [besideFile, path.replace(/^@\//, '')]
  return bases
    .flatMap((base) => endings.map((ending) => `${base}${ending}`))
    .find((file) => isModule(file) && existsSync(at(file)))
}

/**
 * Returns every module that the files reach, with the least number of steps to it. The files themselves have 0.
 *
 * @param {string[]} files
 * @param {(file: string) => string[]} usedBy
 * @returns {Map<string, number>}
 */
export function reachedFrom(files, usedBy = modulesUsedBy) {
  const reached = new Map(files.map((file) => [file, 0]))
  for (const [file, steps] of reached) {
    for (const used of usedBy(file)) if (!reached.has(used)) reached.set(used, steps + 1)
  }
  return reached
}

/**
 * Returns the files and the test modules that they reach.
 *
 * @param {string[]} files
 */
export function withTestModules(files) {
  return [...reachedFrom(files, (file) => modulesUsedBy(file).filter((used) => used.startsWith('tests/'))).keys()]
}
