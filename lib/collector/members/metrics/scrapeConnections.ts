import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'

/** A connection is kept after this many scrapes in a row have reached the same member. */
const provenAfter = 3
/** Every Nth scrape uses a new connection, which verifies the certificates again and reveals a load balancer. */
const renewEvery = 40
const agentOptions = { keepAlive: true, keepAliveMsecs: 30_000, timeout: 90_000, maxCachedSessions: 0 }

/** Keeps connections open for scrapes, except to a load balancer. That would hide the metrics of its other members. */
export function createScrapeConnections() {
  const agents = { http: new HttpAgent(agentOptions), https: new HttpsAgent(agentOptions) }
  const reached = new Map<string, { readonly memberId: string | null; scrapes: number }>()
  return {
    agentFor(url: string): HttpAgent | undefined {
      const known = reached.get(url)
      if (known === undefined || ++known.scrapes < provenAfter || known.scrapes % renewEvery === 0) return undefined
      return url.startsWith('https:') ? agents.https : agents.http
    },
    noteMember(url: string, memberId: string | null): void {
      const known = reached.get(url)
      if (known?.memberId !== memberId) reached.set(url, { memberId, scrapes: known ? -renewEvery : 0 })
    },
    close(): void {
      for (const agent of Object.values(agents)) agent.destroy()
    },
  }
}
