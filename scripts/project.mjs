import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const projectDir = join(dirname(fileURLToPath(import.meta.url)), '..')

/** A path inside the project. */
export function at(...parts) {
  return join(projectDir, ...parts)
}

/** The path of a package's command, for running it with the current Node.js. */
export function bin(...parts) {
  return at('node_modules', ...parts)
}

/** The Node.js arguments that run TypeScript files directly. */
export const typeScriptLoader = ['--import', '@oxc-node/core/register']
