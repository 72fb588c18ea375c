import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect, type DetailedPeerCertificate } from 'node:tls'
import type { TlsSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import { secureContextOf } from '../../core/outbound/secureContext'
import { Waker } from '../../core/time/scheduler'
import { probeDeadlineMs } from '../limits'
import { parseEndpoint } from './endpoint'

export const expiryMs = (certificate: X509Certificate): number => Date.parse(certificate.validTo)

/** The certificates of a PEM file, in order. Blocks that cannot be parsed are skipped. */
export function parseCertificates(pem: Buffer | null | undefined): X509Certificate[] {
  const blocks = pem?.toString().match(/-----BEGIN [^-]*CERTIFICATE-----[^-]+-----END [^-]+-----/g) ?? []
  return blocks.flatMap((block) => {
    try {
      return [new X509Certificate(block)]
    } catch {
      return []
    }
  })
}

/** Returns a certificate's chain of issuers from `known`. If several CAs match, the one that expires last is used. */
export function issuersOf(certificate: X509Certificate, known: readonly X509Certificate[]): X509Certificate[] {
  const isSignedBy = (ca: X509Certificate) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey)
  if (isSignedBy(certificate)) return []
  const [issuer] = known.filter(isSignedBy).sort((a, b) => expiryMs(b) - expiryMs(a))
  if (issuer === undefined) return []
  const others = known.filter((ca) => ca !== issuer)
  return [issuer, ...issuersOf(issuer, others)]
}

/**
 * Returns the chain that a TLS server presents, leaf first, or nothing if the server is unreachable. The chain is not
 * verified, because it may be expired or from a separate peer CA. No data is sent over the unverified connection.
 * `forwarded` is an open connection to that URL, such as a port forward.
 */
export async function readCertificateChain(
  url: string,
  tls: TlsSettings,
  clock: Clock,
  signal: AbortSignal,
  forwarded?: Duplex,
): Promise<X509Certificate[]> {
  const { host, port } = parseEndpoint(url)
  const name = tls.serverName ?? host
  const socket = connect({
    ...(forwarded ? { socket: forwarded } : { host, port }),
    rejectUnauthorized: false,
    ...(isIP(name) ? {} : { servername: name }),
    // The client certificate is sent because etcd logs a warning for each handshake without an accepted one.
    ...(tls.cert && tls.key ? { secureContext: secureContextOf(tls) } : {}),
  })
  const chain = new Set<DetailedPeerCertificate>()
  const readChain = () => {
    if (chain.size > 0) return
    for (let next = socket.getPeerCertificate(true); next?.raw && !chain.has(next); next = next.issuerCertificate)
      chain.add(next)
  }
  const closed = new Waker(clock, signal)
  // With TLS 1.2, a server that rejects our certificate ends the handshake before `secureConnect`, but after `keylog`.
  socket.on('keylog', readChain)
  socket.once('secureConnect', () => {
    readChain()
    socket.end()
  })
  socket.on('error', closed.wake).once('close', closed.wake).resume()
  await closed.sleep(probeDeadlineMs)
  socket.destroy()
  return [...chain].map(({ raw }) => new X509Certificate(raw))
}
