// @module-tag exhaustive

import { failEachStatement } from '../support/failingStore/failEachStatement'

failEachStatement()
