// @module-tag gate
// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('reading', async () => void (await import('../unit/store/changes/reading.test')))
describe('append', async () => void (await import('../unit/store/changes/append.test')))
describe('rowBuffer', async () => void (await import('../unit/store/engine/rowBuffer.test')))
describe('differences', async () => void (await import('../unit/store/changes/differences.test')))
describe('resync', async () => void (await import('../unit/store/changes/resync.test')))
describe('longKeys', async () => void (await import('../unit/store/changes/longKeys.test')))
describe('kinds', async () => void (await import('../unit/store/changes/kinds.test')))
describe('searchCase', async () => void (await import('../unit/store/changes/searchCase.test')))
describe('changeKinds', async () => void (await import('../unit/store/changes/changeKinds.test')))
describe('blocks', async () => void (await import('../unit/store/changes/blocks.test')))
describe('blockUpkeep', async () => void (await import('../unit/store/changes/blockUpkeep.test')))
describe('searchIndex', async () => void (await import('../unit/history/searchIndex.test')))
describe('joinSmallPages', async () => void (await import('../unit/collector/joinSmallPages.test')))
