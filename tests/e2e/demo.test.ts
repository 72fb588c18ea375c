// @module-tag etcd
// @module-tag browser

import { beforeAll, describe } from 'vitest'
import { importClusters, useDemo } from './demo/fixture'

// These suites share one demo, because it takes seconds of CPU to generate its history.
useDemo()

describe('the first minute', async () => void (await import('./demo/firstMinute')))
describe('with imported clusters', () => {
  beforeAll(importClusters)
  describe('workloads', async () => void (await import('./demo/workloads')))
  describe('chart labels', async () => void (await import('./demo/chartLabels')))
  describe('journeys', async () => void (await import('./demo/journeys')))
  // This suite runs last, because it ends with a restart of the product.
  describe('UI consistency', async () => void (await import('./demo/uiConsistency')))
})
