import { readdir, readFile, stat } from 'node:fs/promises'
import { type FileContents, listingOf } from '../config/file/namedFile'

/** A snapshot of the metadata of some files. Symlinks are followed. */
export interface FileVersions {
  /** Changes when one of the files is written, replaced, created or deleted. */
  readonly id: string
  /** Whether the files still have these contents. This reads them, so call it only when `id` has changed. */
  match(contents: FileContents): Promise<boolean>
}

export async function readFileVersions(paths: readonly string[]): Promise<FileVersions> {
  const stats = await Promise.all(paths.map((path) => stat(path).catch(() => null)))
  return {
    id: JSON.stringify(stats.map((file) => file && [file.ino, file.size, file.mtimeMs, file.ctimeMs])),
    async match(contents) {
      for (const [index, path] of paths.entries()) {
        const [known = null, file = null] = [contents.get(path), stats[index]]
        if (known !== null && file?.isDirectory()) {
          if (listingOf(await readdir(path).catch(() => [])).equals(known)) continue
          return false
        }
        // A pipe counts as unchanged, because it can be read only once.
        if (known !== null && file?.isFile() === false) continue
        if (known === null && file === null) continue
        if (known === null || file?.size !== known.length) return false
        if (!(await readFile(path).catch(() => null))?.equals(known)) return false
      }
      return true
    },
  }
}
