import type { X509Certificate } from 'node:crypto'
import type { ClusterSettings, TlsSettings } from '../../config/settings'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'
import { dayMs } from '../../core/time/lengths'
import { expiryMs, issuersOf, mayContact, parseCertificates, parseEndpoint, readCertificateChain } from '../../etcd'
import type { SampleInput } from '../../store'
import type { Membership } from './membership'

const metric = 'etcdscope_certificate_expiry_time_seconds'
/** The interval is long because etcd logs every TLS handshake that its peer port rejects. */
const checkIntervalMs = 3_600_000
/** Unreachable ports and soon-expiring certificates are checked this often, so a renewal resolves the alert quickly. */
const recheckIntervalMs = 60_000
const expiresSoonMs = 30 * dayMs

type Labels = { readonly endpoint: string } & Readonly<Record<string, string>>

interface Check {
  nextMs: number
  /** The last chain that was seen. Null until the first handshake has ended. */
  chain: readonly X509Certificate[] | null
}

interface Context {
  readonly settings: ClusterSettings
  readonly membership: Membership
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
}

/**
 * Returns a function that samples the expiry times of the client, server and peer certificates and of their CAs. It
 * never waits for the network: handshakes that are due run in the background, and the next call reports them.
 */
export function createCertificateSampler(context: Context): () => SampleInput[] {
  const { settings, clock, signal, log } = context
  const checks = new Map<string, Check>()

  async function refresh(url: string, check: Check, tls: TlsSettings): Promise<void> {
    check.nextMs = clock.nowMs() + recheckIntervalMs
    const chain = await readCertificateChain(url, tls, clock, signal).catch(() => [])
    if (chain.length === 0) {
      if (check.chain === null && !signal.aborted)
        log(`${settings.name}: cannot check certificate expiry at ${url}: no TLS connection`)
      check.chain ??= []
      return
    }
    check.chain = chain
    const related = [...chain, ...issuersOfChain(chain, parseCertificates(tls.ca))]
    if (related.every((one) => expiryMs(one) > clock.nowMs() + expiresSoonMs))
      check.nextMs = clock.nowMs() + checkIntervalMs
    // A certificate that was renewed at the last moment must not be reported as expired.
    check.nextMs = Math.min(check.nextMs, ...related.map(expiryMs).filter((endMs) => endMs > clock.nowMs()))
  }

  // Parsing a CA bundle and verifying signatures is too slow to repeat for every sample.
  let cached = { inputs: [] as unknown[], samples: [] as SampleInput[] }
  return () => {
    const tls = settings.tls ?? { ca: null, cert: null, key: null, serverName: null }
    const targets = targetsOf(context)
    for (const url of checks.keys()) if (!targets.has(url)) checks.delete(url)
    const seen = [...targets].map(([url, labels]) => {
      const check = checks.get(url) ?? { nextMs: 0, chain: null }
      checks.set(url, check)
      if (clock.nowMs() >= check.nextMs) void refresh(url, check, tls)
      return { labels, chain: check.chain ?? [] }
    })
    const inputs = [
      seen.length,
      tls.ca,
      tls.cert,
      ...seen.flatMap(({ labels, chain }) => [JSON.stringify(labels), chain[0]]),
    ]
    if (inputs.some((input, at) => input !== cached.inputs[at])) cached = { inputs, samples: expirySamples(seen, tls) }
    return cached.samples
  }
}

/** The TLS ports to check, with the labels of their series. */
function targetsOf({ settings, membership }: Context): Map<string, Labels> {
  const targets = new Map<string, Labels>()
  const add = (url: string, prefix: string, member = membership.memberAt(url)) => {
    if (!url.startsWith('https:')) return
    const endpoint = `${prefix}${parseEndpoint(url).authority}`
    targets.set(url, { endpoint, ...(member && { member: member.name, member_id: member.id }) })
  }
  const { endpoints, outdated, members, configured } = membership
  for (const url of [...endpoints, ...settings.metricsUrls]) if (!outdated.includes(url)) add(url, '')
  for (const member of members) {
    const url = member.peerUrls.find((one) => one.startsWith('https:') && mayContact(one, configured))
    if (url !== undefined && member.name !== '') add(url, 'peer ', member)
  }
  return targets
}

function issuersOfChain([leaf, ...presented]: readonly X509Certificate[], trusted: readonly X509Certificate[]) {
  return leaf === undefined ? [] : issuersOf(leaf, [...trusted, ...presented])
}

/** Only CAs that are in use are reported: a retired CA often stays in the bundle until it has expired. */
export function expirySamples(
  seen: readonly { labels: Labels; chain: readonly X509Certificate[] }[],
  tls: TlsSettings,
): SampleInput[] {
  const trusted = parseCertificates(tls.ca)
  const own = { labels: { endpoint: 'client certificate of etcdscope' }, chain: parseCertificates(tls.cert) }
  const samples = new Map<string, SampleInput>()
  const add = (labels: Labels, certificate: X509Certificate) => {
    // During a rotation, two CAs may have the same name. The earlier expiry is reported.
    const earlier = samples.get(labels.endpoint)?.value ?? Number.POSITIVE_INFINITY
    const value = Math.min(expiryMs(certificate) / 1000, earlier)
    samples.set(labels.endpoint, { metric, kind: 'gauge', labels, value, spanMs: 0 })
  }
  for (const { labels, chain } of [own, ...seen]) {
    if (chain[0] !== undefined) add(labels, chain[0])
    for (const ca of issuersOfChain(chain, trusted))
      add({ endpoint: `CA ${/^CN=(.*)$/m.exec(ca.subject)?.[1] ?? ca.serialNumber}` }, ca)
  }
  return [...samples.values()]
}
