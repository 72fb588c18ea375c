import { type Settings, sourceOf } from '../config/settings'
import { recommendedRetention } from '../contract'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'
import { openOperatorWriter, openReader, openWriter } from '../store'

/** Runs the migrations. If no real cluster is stored yet, the configured clusters get the recommended retention. */
export async function prepareDatabase(settings: Settings, clock: Clock, log: Log): Promise<void> {
  const options = { databaseUrl: settings.databaseUrl, clock }
  const writer = await openWriter(options)
  try {
    const clusters = settings.clusters.filter(({ retention }) => retention === undefined)
    if (settings.role === 'web' || clusters.length === 0) return
    const reader = await openReader(options)
    if ((await reader.clusters().finally(() => reader.close())).some(({ demo }) => !demo)) return
    const operator = await openOperatorWriter(options)
    try {
      for (const one of clusters) {
        const cluster = await writer.ensureCluster(one.name, sourceOf(one), one.demo)
        await operator.as('etcdscope (default)').setRetentionPolicy(cluster, recommendedRetention, clock.nowMs())
      }
    } finally {
      await operator.close()
    }
    log('  retention heartbeats 7 days, events 30 days, status 90 days, configuration forever (see Settings)')
  } finally {
    await writer.close()
  }
}
