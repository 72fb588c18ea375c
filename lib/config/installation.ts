import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The directory with `package.json`, `.next` and `dist`. Bundling moves this file, so no fixed path would work. */
export const projectDir = findPackageRoot(dirname(fileURLToPath(import.meta.url)))

/** True in a source checkout. An installed package is already built and lacks the build scripts. */
export const isCheckout = existsSync(join(projectDir, 'scripts/prepare.mjs'))

function findPackageRoot(folder: string): string {
  const isRoot = existsSync(join(folder, 'package.json')) || folder === dirname(folder)
  return isRoot ? folder : findPackageRoot(dirname(folder))
}
