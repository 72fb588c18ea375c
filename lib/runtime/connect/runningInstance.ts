import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { z } from 'zod'
import { listenerUrl } from '../../config/server/listenAddress'
import type { Settings } from '../../config/settings'
import { systemErrorCode } from '../../core/errors'
import type { Log } from '../../core/log'
import { bareHost } from '../../core/outbound/proxyFor'

/** What a command needs to know about the dashboard that uses a data directory. */
const instance = z.object({
  url: z.string(),
  configFile: z.string().nullable(),
  /** The clusters that environment variables define. */
  fixedClusters: z.array(z.string()),
  /** Whether the dashboard accepts the owner's link and token. A command can have other settings than the dashboard. */
  ownerOnly: z.boolean().optional(),
})
type Instance = z.infer<typeof instance>

export const instancePath = (dataDir: string) => join(dataDir, 'instance.json')

/** Returns a function that withdraws the announcement. */
export function announceInstance(dataDir: string, own: Instance, log: Log): () => Promise<void> {
  try {
    writeFileSync(instancePath(dataDir), JSON.stringify({ ...own, pid: process.pid }), { mode: 0o600 })
  } catch (error) {
    log(
      `${instancePath(dataDir)} cannot be written (${systemErrorCode(error)}), so etcdscope connect will not find this dashboard.`,
      'warn',
    )
  }
  return async () => rmSync(instancePath(dataDir), { force: true })
}

/** Returns null unless the process and its port still exist, because a crash leaves the file behind. */
export async function runningInstance(dataDir: string): Promise<Instance | null> {
  try {
    const found = instance.extend({ pid: z.number() }).parse(JSON.parse(readFileSync(instancePath(dataDir), 'utf8')))
    process.kill(found.pid, 0)
    const socket = connect(Number(found.url.split(':').at(-1)), bareHost(new URL(found.url).hostname))
    await once(socket, 'connect', { signal: AbortSignal.timeout(2_000) }).finally(() => socket.destroy())
    return found
  } catch {
    return null
  }
}

/** The base URL for links that a command prints. A running dashboard may not be on the configured port. */
export async function dashboardUrl(settings: Settings): Promise<string> {
  return settings.externalUrls[0] ?? (await runningInstance(settings.dataDir))?.url ?? listenerUrl(settings)
}
