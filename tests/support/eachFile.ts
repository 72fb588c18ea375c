import { rmSync } from 'node:fs'
import { aroundAll, vi } from 'vitest'
import { evidenceFolderOf } from '../../scripts/failures.mjs'
import { collectEvidenceIn, saveRemainingEvidence } from './evidence'

/** Vitest runs this module before each test file. */

// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern in the position of the fixtures.
aroundAll(async (runFile, {}, { filepath }) => {
  const folder = evidenceFolderOf(filepath)
  rmSync(folder, { recursive: true, force: true })
  collectEvidenceIn(folder)
  try {
    await runFile()
  } finally {
    // An `afterAll` hook would be skipped if one of the file's own hooks threw first.
    saveRemainingEvidence()
    // A worker keeps its modules, so anything that a file leaves behind would make a result depend on the order of files.
    vi.useRealTimers()
    vi.restoreAllMocks()
    vi.unstubAllEnvs()
    vi.unstubAllGlobals()
  }
})
