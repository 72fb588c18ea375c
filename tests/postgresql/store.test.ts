// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
// Some have a long version. See support/longRun.ts.
describe('reading', async () => void (await import('../unit/store/reading.test')))
describe('append', async () => void (await import('../unit/store/append.test')))
describe('heldRows', async () => void (await import('../unit/store/heldRows.test')))
describe('differences', async () => void (await import('../unit/store/differences.test')))
describe('members', async () => void (await import('../unit/store/members.test')))
describe('resync', async () => void (await import('../unit/store/resync.test')))
describe('alerts', async () => void (await import('../unit/store/alerts.test')))
describe('sweeps', async () => void (await import('../unit/store/sweeps.test')))
describe('clustersAtOnce', async () => void (await import('../unit/store/clustersAtOnce.test')))
describe('purge', async () => void (await import('../unit/store/purge.test')))
describe('lifecycle', async () => void (await import('../unit/store/lifecycle.test')))
describe('longKeys', async () => void (await import('../unit/store/longKeys.test')))
describe('samples', async () => void (await import('../unit/store/samples.test')))
describe('schema', async () => void (await import('../unit/store/schema.test')))
