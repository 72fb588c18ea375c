// @module-tag browser
// @module-tag etcd
// @module-tag kubernetes

import { testOutdatedData } from './outdatedData'

testOutdatedData({ isLong: false })
