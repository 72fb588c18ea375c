// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
// Some have a long version. `npm run test:acceptance` selects this file because it mentions support/longRun.ts.
describe('reading', async () => void (await import('../unit/store/changes/reading.test')))
describe('append', async () => void (await import('../unit/store/changes/append.test')))
describe('rowBuffer', async () => void (await import('../unit/store/engine/rowBuffer.test')))
describe('differences', async () => void (await import('../unit/store/changes/differences.test')))
describe('members', async () => void (await import('../unit/store/members.test')))
describe('resync', async () => void (await import('../unit/store/changes/resync.test')))
describe('alerts', async () => void (await import('../unit/store/alerts.test')))
describe('sweeps', async () => void (await import('../unit/store/retention/sweeps.test')))
describe('concurrentClusters', async () => void (await import('../unit/store/concurrency/concurrentClusters.test')))
describe('purge', async () => void (await import('../unit/store/retention/purge.test')))
describe('lifecycle', async () => void (await import('../unit/store/lifecycle.test')))
describe('logs', async () => void (await import('../unit/store/logs.test')))
describe('longKeys', async () => void (await import('../unit/store/changes/longKeys.test')))
describe('samples', async () => void (await import('../unit/store/samples/samples.test')))
describe('schema', async () => void (await import('../unit/store/schema.test')))
describe('incidents', async () => void (await import('../unit/incidents/record.test')))
