import { type Settings, sourceOf } from '../config/settings'
import { recommendedRetention } from '../contract'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'
import { openWriter, type ServerStores } from '../store'

/** On a new installation (no stored cluster but the demo), sets the recommended retention where none is configured. */
export async function setDefaultRetention(settings: Settings, stores: ServerStores, clock: Clock, log: Log) {
  const clusters = settings.clusters.filter(({ retention }) => retention === undefined)
  if (settings.role === 'web' || clusters.length === 0) return
  if ((await stores.reader.clusters()).some(({ demo }) => !demo)) return
  const operator = (await stores.openForWeb()).operator.as('etcdscope (default)')
  const writer = await openWriter({ databaseUrl: settings.databaseUrl, clock })
  try {
    for (const one of clusters) {
      const cluster = await writer.ensureCluster(one.name, sourceOf(one), one.demo)
      await operator.setRetentionPolicy(cluster, recommendedRetention, clock.nowMs())
    }
  } finally {
    await writer.close()
  }
  log('  retention heartbeats 7 days, events 30 days, status 90 days, configuration forever (see Settings)')
}
