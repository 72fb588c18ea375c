// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('sweeps', async () => void (await import('../unit/store/retention/sweeps.test')))
describe('lifecycle', async () => void (await import('../unit/store/lifecycle.test')))
describe('kept edits', async () => void (await import('../unit/store/retention/keptEdits.test')))
describe('last kept version', async () => void (await import('../unit/store/retention/lastKept.test')))
describe('unknown objects', async () => void (await import('../unit/store/retention/unknownObjects.test')))
describe('space', async () => void (await import('../unit/store/retention/freedSpace.test')))
describe('planted edits', async () => void (await import('../unit/kubernetes/plantedEdits.test')))
describe('rare writes', async () => void (await import('../unit/store/retention/rareWrites.test')))
describe('size limit', async () => void (await import('../unit/store/retention/sizeLimit.test')))
describe('scaling', async () => void (await import('../unit/kubernetes/importantWrites.test')))
describe('census', async () => void (await import('../unit/store/retention/census.test')))
describe('aged history', async () => void (await import('../unit/store/retention/agedHistory.test')))
describe('old ranges', async () => void (await import('../unit/store/retention/oldRanges.test')))
describe('pruned charts', async () => void (await import('../unit/store/retention/prunedCharts.test')))
describe('period sums', async () => void (await import('../unit/store/retention/periodSums.test')))
