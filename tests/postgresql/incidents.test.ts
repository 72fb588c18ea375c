// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('incidents', async () => void (await import('../unit/incidents/record.test')))
