// @module-tag postgresql

import { describe } from 'vitest'
import { isLongRun } from '../support/longRun'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('alerts', async () => void (await import('../unit/api/alerts.test')))
describe('allClusters', async () => void (await import('../unit/api/allClusters.test')))
describe('responses', async () => void (await import('../unit/api/responses.test')))
describe('deletions', async () => void (await import('../unit/api/deletions.test')))
describe('export', async () => void (await import('../unit/api/export.test')))
describe('exportChanges', async () => void (await import('../unit/api/exportChanges.test')))
describe('coverSheet', async () => void (await import('../unit/audit/coverSheet.test')))
describe('secretReads', async () => void (await import('../unit/audit/secretReads.test')))
describe('authors', async () => void (await import('../unit/audit/authors.test')))
describe('oneFeed', async () => void (await import('../unit/audit/oneFeed.test')))
describe('eachChange', async () => void (await import('../unit/alerts/eachChange.test')))
if (isLongRun) describe('namespaces', async () => void (await import('../unit/api/namespaces.test')))
describe('notices', async () => void (await import('../unit/api/notices.test')))
describe('notify', async () => void (await import('../unit/api/notify.test')))
describe('retention', async () => void (await import('../unit/api/retention.test')))
describe('search', async () => void (await import('../unit/api/search.test')))
describe('storedText', async () => void (await import('../unit/api/storedText.test')))
