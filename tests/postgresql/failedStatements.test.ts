// @module-tag postgresql
// @module-tag gate

import { failEachStatement } from '../support/failingStore/failEachStatement'
import { usePostgresql } from './usePostgresql'

usePostgresql({ keepsDatabases: true })
failEachStatement(1)
