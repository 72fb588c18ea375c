import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AppError } from '@/lib/core/errors'

/** Finds the script of a worker thread. It is next to the running bundle, or in `dist` when this runs from source. */
export function bundleFile(name: string): string {
  for (let folder = dirname(fileURLToPath(import.meta.url)); ; folder = dirname(folder)) {
    const found = [join(folder, name), join(folder, 'dist', name)].find((candidate) => existsSync(candidate))
    if (found !== undefined) return found
    if (folder === dirname(folder)) throw new AppError('INTERNAL', `dist/${name} is missing: run npm run build.`)
  }
}
