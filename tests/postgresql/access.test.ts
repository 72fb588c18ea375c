// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('access', async () => void (await import('../unit/api/access.test')))
describe('provider', async () => void (await import('../unit/api/provider.test')))
describe('signIn', async () => void (await import('../unit/api/signIn.test')))
