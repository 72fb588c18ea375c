import { ownerToken } from '../../access/ownerCredentials'
import { runningInstance } from '../../runtime/connect/runningInstance'
import { readOwnerKey } from '../../runtime/ownerKey'

/**
 * Returns the owner's token if `url` is the dashboard of this data directory, and the URL to send it to. Call it for each
 * request, because another account can take the port once the dashboard has stopped.
 */
export async function localOwnerToken(url: string, dataDir: string): Promise<{ url: string; token: string } | null> {
  const running = await runningInstance(dataDir)
  const key = running?.ownerOnly ? readOwnerKey(dataDir) : null
  if (running === null || key === null) return null
  const target = new URL(url)
  const own = new URL(running.url)
  // localhost has two addresses, and another account can listen on the second.
  if (target.hostname === 'localhost' && target.protocol === 'http:') target.hostname = own.hostname
  return target.origin === own.origin ? { url: target.href.replace(/\/$/, ''), token: ownerToken(key) } : null
}
