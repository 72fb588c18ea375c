// @module-tag postgresql

import { describe } from 'vitest'
import { usePostgresql } from './usePostgresql'

usePostgresql()

describe('linkScan', async () => void (await import('../unit/store/chain/linkScan.test')))
