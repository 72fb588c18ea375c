// @module-tag browser
// @module-tag etcd
// @module-tag haproxy
// @module-tag kubernetes

import { testOutdatedData } from './outdatedData'

testOutdatedData({ isLong: true })
