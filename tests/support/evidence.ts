import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

/**
 * Saves the logs of the programs that a test file starts. A test removes its programs' folders before its result is
 * known, so the logs are always saved, and scripts/failureReporter.mjs removes those of the files that passed.
 */

const unsaved = new Set<() => void>()
/** It is null outside a test run, as in a benchmark. */
let evidenceFolder: string | null = null
let count = 0

export function collectEvidenceIn(folder: string): void {
  evidenceFolder = folder
  count = 0
}

/** Saves the logs of the programs that were never stopped, as after a failed hook. */
export function saveRemainingEvidence(): void {
  for (const save of unsaved) save()
}

/** Returns a function that saves the folder's `*.log` files. Call it before removing the folder. */
export function keepLogsOf(program: string, folder: string): () => void {
  return register(program, (target) => {
    if (!existsSync(folder)) return
    mkdirSync(target, { recursive: true })
    for (const name of readdirSync(folder).filter((name) => /(^|\.)log$/.test(name)))
      copyFileSync(path.join(folder, name), path.join(target, name))
  })
}

/** Saves the output at the end of the test file. */
export function keepOutputOf(program: string, read: () => string): void {
  register(program, (target) => {
    mkdirSync(path.dirname(target), { recursive: true })
    writeFileSync(`${target}.log`, read())
  })
}

function register(program: string, write: (target: string) => void): () => void {
  if (evidenceFolder === null) return () => undefined
  const target = path.join(evidenceFolder, `${String(++count).padStart(2, '0')}-${program}`)
  const save = () => {
    if (unsaved.delete(save)) write(target)
  }
  unsaved.add(save)
  return save
}
