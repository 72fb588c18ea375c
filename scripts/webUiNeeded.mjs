import { readFileSync } from 'node:fs'
import { relative, sep } from 'node:path'
import { withTestModules } from './importGraph.mjs'
import { at, projectDir } from './project.mjs'

/** A test can serve the web UI only by running the built command or by packaging it. */
const runsProduct = /(?<!bundle\/)dist\/etcdscope\.js|scripts\/(etcdscope|start)\.mjs|\bassemblePackage\b/

/**
 * Returns true if one of the test files, or a module in `tests` that they import, runs the built product.
 *
 * @param {string[]} files Absolute paths.
 */
export function isWebUiNeeded(files) {
  const modules = withTestModules(files.map((file) => relative(projectDir, file).replaceAll(sep, '/')))
  return modules.some((file) => runsProduct.test(readFileSync(at(file), 'utf8')))
}
