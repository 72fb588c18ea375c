import { appendFileSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { startCollector } from '../../../lib/collector'
import { clusterDefaults } from '../../../lib/config/clusters/clusterDefaults'
import { systemClock } from '../../../lib/core/clock'
import { openCollectorStores } from '../../../lib/store'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { journaledMethods, toJson } from '../../support/history/faultRecording'

/**
 * The real collector with its default intervals. It also appends what it stores about the members to a journal.
 * Usage: `node <bundle> <databaseUrl> <journal> <endpoint,…> [hashIntervalMs] [password]`.
 */
const [databaseUrl = '', journal = '', endpoints = '', hashInterval, password] = process.argv.slice(2)
const { statusIntervalMs, metricsIntervalMs, commitIntervalMs } = clusterDefaults
const hashIntervalMs = Number(hashInterval || clusterDefaults.hashIntervalMs)
const stores = await openCollectorStores(databaseUrl)
const writer = new Proxy(stores.writer, {
  get(target, name) {
    // Workloads are not recorded. Their derivation would have to run in the writer's thread.
    if (name === 'derivation') return async () => []
    const method = Reflect.get(target, name)
    if (!journaledMethods.some((one) => one === name)) return method
    return (cluster: unknown, ...args: unknown[]) => {
      appendFileSync(journal, `${toJson([name, ...args])}\n`)
      return method.call(target, cluster, ...args)
    }
  },
})
const intervals = { statusIntervalMs, metricsIntervalMs, commitIntervalMs, hashIntervalMs }
const pem = (name: string) => readFileSync(path.join(path.dirname(journal), name))
const tls = endpoints.startsWith('https:')
  ? { ca: pem('ca.crt'), cert: pem('client.crt'), key: pem('client.key'), serverName: null }
  : null
startCollector({
  clusters: [
    clusterSettings(endpoints.split(','), { ...intervals, tls, auth: password ? { user: 'root', password } : null }),
  ],
  writer,
  fingerprintKey: Buffer.alloc(32, 7),
  secretKey: Buffer.alloc(32, 8),
  clock: systemClock,
  log: (message) => process.stderr.write(`${message}\n`),
})
