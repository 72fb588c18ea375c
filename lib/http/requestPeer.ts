import type { IncomingMessage } from 'node:http'
import type { Peer } from '../core/system/peer'
import { createSocketOwners, provableUid } from './socketOwner'

/** Matches the standard headers of proxies, and those of vendors, such as `CF-Connecting-IP`. */
const forwardingHeader = /^(via|cdn-loop)$|^(x-envoy|x-original|tailscale)-|forward|(real|client|connecting)-?ip/i

/**
 * Whether a proxy has passed the request on. A plain `proxy_pass` of nginx before 1.29.7 adds no header, but speaks
 * HTTP/1.0, which browsers and curl do not. The server rewrites the parsed headers, so the raw ones are read.
 */
export function isForwarded({ httpVersion, rawHeaders }: Pick<IncomingMessage, 'httpVersion' | 'rawHeaders'>): boolean {
  return httpVersion === '1.0' || rawHeaders.some((name, index) => index % 2 === 0 && forwardingHeader.test(name))
}

/** Returns a function that finds who sent a request. A proxy can use one connection for requests of any kind. */
export function createRequestPeers(): (request: IncomingMessage) => Promise<Peer> {
  const ownUid = provableUid()
  const ownerOf = createSocketOwners()
  return async (request) => {
    if (isForwarded(request)) return 'forwarded'
    if (ownUid === null) return 'unknown'
    const uid = await ownerOf(request.socket)
    if (uid === 'proxy') return 'forwarded'
    if (uid === 'unseen') return `uid ${ownUid}`
    return uid === null ? 'unknown' : uid === ownUid ? 'owner' : `uid ${uid}`
  }
}
