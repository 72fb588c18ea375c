// @module-tag slow

import { failEachStatement } from '../support/failingStore/failEachStatement'

failEachStatement(4)
