import { mkdirSync, rmSync } from 'node:fs'
import path from 'node:path'

/**
 * Returns a path for a long test's recording, and deletes the one from the previous run. The nightly workflow uploads
 * these, so that a failure can be replayed.
 */
export function keptRecording(name: string): string {
  const file = path.resolve(import.meta.dirname, '../../.cache/recordings', name)
  rmSync(file, { recursive: true, force: true })
  mkdirSync(path.dirname(file), { recursive: true })
  return file
}
