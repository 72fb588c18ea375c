import { startCollector } from '../../../lib/collector'
import { ingestMethods } from '../../../lib/collector/ingest/ingestMethods'
import { systemClock } from '../../../lib/core/clock'
import { openCollectorStores } from '../../../lib/store'
import { clusterSettings, testClusterName } from './collectorHarness'

/** A standalone collector for tests that kill it. Usage: `node <bundle> <databaseUrl> [name=]<endpoint,…> …`. */
const [databaseUrl, ...clusters] = process.argv.slice(2)
if (databaseUrl === undefined || clusters.length === 0) throw new Error('usage: databaseUrl endpoints')
const aheadMs = Number(process.env.CLOCK_AHEAD_MS ?? 0)
const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs }
const { writer, open } = await openCollectorStores(databaseUrl)
const ingest = await open(ingestMethods)
startCollector({
  clusters: clusters.map((cluster) => {
    const [endpoints = '', name = testClusterName] = cluster.split('=').toReversed()
    return clusterSettings(endpoints.split(','), { name })
  }),
  writer,
  ingest,
  fingerprintKey: Buffer.alloc(32, 7),
  secretKey: Buffer.alloc(32, 8),
  clock,
  log: (message) => process.stderr.write(`${message}\n`),
})
