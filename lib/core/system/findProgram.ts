import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'

/** Returns the full path of the program that a shell with this PATH would run, or null. */
export function findProgram(name: string, path: string | undefined): string | null {
  const file = process.platform === 'win32' ? `${name}.exe` : name
  const folders = (path ?? '').split(delimiter).filter((folder) => folder !== '')
  return folders.map((folder) => join(folder, file)).find(isExecutable) ?? null
}

export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false // The file is missing or not executable by this user.
  }
}
