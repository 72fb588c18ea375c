// @module-tag postgresql

import { failEachStatement } from '../support/failingStore/failEachStatement'
import { usePostgresql } from './usePostgresql'

usePostgresql({ keepsDatabases: true })
failEachStatement()
