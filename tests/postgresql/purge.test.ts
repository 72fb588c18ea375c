// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('redactedMessages', async () => void (await import('../unit/workloads/redactedMessages.test')))
describe('purge', async () => void (await import('../unit/store/retention/purge.test')))
describe('purge of alerts', async () => void (await import('../unit/alerts/quotes/plantedValues.test')))
describe('purge of leaders', async () => void (await import('../unit/alerts/redactedLeaders.test')))
describe('purge of names', async () => void (await import('../unit/applications/purgedNames.test')))
describe('purge after retention', async () => void (await import('../unit/alerts/expiredVersions.test')))
