import { rmSync } from 'node:fs'
import { afterAll, beforeAll, vi } from 'vitest'
import { evidenceFolderOf } from '../../scripts/failures.mjs'
import { collectEvidenceIn, saveRemainingEvidence } from './evidence'

/** Vitest runs this module before each test file. */

// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern in the position of the fixtures.
beforeAll(({}, { filepath }) => {
  const folder = evidenceFolderOf(filepath)
  rmSync(folder, { recursive: true, force: true })
  collectEvidenceIn(folder)
})

afterAll(() => {
  saveRemainingEvidence()
  // A worker keeps its modules, so anything that a file leaves behind would make a result depend on the order of files.
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  vi.unstubAllGlobals()
})
