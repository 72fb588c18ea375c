// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

describe('exactTimes', async () => void (await import('../simulation/exactTimes.test')))
