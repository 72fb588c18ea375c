import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The directory with `package.json`, `.next` and `dist`. Its distance from this file depends on bundling. */
export const projectDir = findPackageRoot(dirname(fileURLToPath(import.meta.url)))

/** Only a checkout contains the build scripts. A package is built before it is packed. */
export const isCheckout = existsSync(join(projectDir, 'scripts/prepare.mjs'))

function findPackageRoot(folder: string): string {
  return existsSync(join(folder, 'package.json')) || folder === dirname(folder)
    ? folder
    : findPackageRoot(dirname(folder))
}
