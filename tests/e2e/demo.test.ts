// @module-tag etcd
// @module-tag browser

import { describe } from 'vitest'
import { useDemo } from './demo/fixture'

// The demo uses CPU for as long as it runs and needs a minute to lose its leader, so these suites share one.
useDemo()

describe('workloads', async () => void (await import('./demo/workloads')))
// This suite has a long version. See support/longRun.ts.
describe('journeys', async () => void (await import('./demo/journeys')))
// This suite ends with a restart of the product.
describe('trust', async () => void (await import('./demo/trust')))
