import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { at } from './project.mjs'

/** A test can serve the web UI only by running the built command or by packaging it. */
const runsProduct = /(?<!bundle\/)dist\/etcdscope\.js|scripts\/(etcdscope|start)\.mjs|\bassemblePackage\b/
const relativeImport = /(?:from |import\()'(\.[^']*)'/g

/**
 * Returns true if one of the test files, or a module in `tests` that they import, runs the built product.
 *
 * @param {string[]} files Absolute paths.
 */
export function isWebUiNeeded(files) {
  const reached = new Set(files)
  for (const file of reached) {
    const text = readFileSync(file, 'utf8')
    if (runsProduct.test(text)) return true
    for (const [, specifier] of text.matchAll(relativeImport)) {
      const imported = `${resolve(dirname(file), specifier).replace(/\.ts$/, '')}.ts`
      if (imported.startsWith(at('tests')) && existsSync(imported)) reached.add(imported)
    }
  }
  return false
}
