// @module-tag etcd
// @module-tag browser

import { describe } from 'vitest'
import { useDemo } from './demo/fixture'

// These suites share one demo, because it uses CPU continuously and takes up to a minute to lose its leader.
useDemo()

describe('workloads', async () => void (await import('./demo/workloads')))
describe('journeys', async () => void (await import('./demo/journeys')))
// This suite runs last, because it ends with a restart of the product.
describe('UI consistency', async () => void (await import('./demo/uiConsistency')))
