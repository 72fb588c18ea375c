import { apiLimits, createApiClient, type PluginContext } from '../../apiserver'
import { clusterIdOf, takeInventory } from '../../collector/apiserver/apiInventory'
import type { ClusterSettings } from '../../config/settings'
import { systemClock as clock } from '../../core/clock'

const deadlineMs = 30_000

/** Reads what tells one Kubernetes cluster from another. */
export async function identifyApiServer(
  settings: ClusterSettings,
  kubernetes: NonNullable<ClusterSettings['kubernetes']>,
  terminal: PluginContext['terminal'],
) {
  const client = createApiClient({ settings: kubernetes, clock, limits: apiLimits, terminal })
  await client.signIn()
  const context = { client, limits: apiLimits, clock, signal: AbortSignal.timeout(deadlineMs) }
  const inventory = await takeInventory(settings, context)
  const clusterId = await clusterIdOf({ ...context, compareWith: inventory.head.read })
  return { inventory, clusterId, context }
}
