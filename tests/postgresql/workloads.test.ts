// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

// These unit tests run on SQLite by default. Importing them runs them again on PostgreSQL.
describe('kubernetesSemantics', async () => void (await import('../unit/workloads/kubernetesSemantics.test')))
describe('derivation', async () => void (await import('../unit/workloads/derivation.test')))
describe('paging', async () => void (await import('../unit/workloads/paging.test')))
describe('provisional', async () => void (await import('../unit/workloads/provisional.test')))
describe('checkpoint', async () => void (await import('../unit/workloads/checkpoint.test')))
describe('keptRows', async () => void (await import('../unit/workloads/keptRows.test')))
describe('quietCluster', async () => void (await import('../unit/workloads/quietCluster.test')))
