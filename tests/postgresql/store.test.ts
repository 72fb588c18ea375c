// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('members', async () => void (await import('../unit/store/members.test')))
describe('authHistory', async () => void (await import('../unit/store/authHistory.test')))
describe('alerts', async () => void (await import('../unit/store/alerts.test')))
describe('concurrentClusters', async () => void (await import('../unit/store/concurrency/concurrentClusters.test')))
describe('logs', async () => void (await import('../unit/store/logs.test')))
describe('samples', async () => void (await import('../unit/store/samples/samples.test')))
describe('schema', async () => void (await import('../unit/store/schema.test')))
describe('lost sight', async () => void (await import('../unit/store/lostSight.test')))
describe('unhashedRows', async () => void (await import('../unit/store/chain/unhashedRows.test')))
describe('announcedJobs', async () => void (await import('../unit/collector/announcedJobs.test')))
describe('seals', async () => void (await import('../unit/store/seals.test')))
describe('failedTransactions', async () => void (await import('../unit/store/engine/failedTransactions.test')))
describe('repair', async () => void (await import('../unit/store/chain/repair.test')))
describe('repeatedRows', async () => void (await import('../unit/store/changes/repeatedRows.test')))
describe('omittedRetention', async () => void (await import('../unit/collector/omittedRetention.test')))
