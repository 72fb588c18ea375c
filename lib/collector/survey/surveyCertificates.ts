import type { X509Certificate } from 'node:crypto'
import type { TlsSettings } from '../../config/settings'
import { certificateName, type Facts } from '../../doctor/facts'
import { type ClusterMember, mayContact, parseEndpoint, readCertificateChain } from '../../etcd'
import { expirySamples } from '../etcd/certificateExpiry'
import type { SurveyContext } from './surveyContext'

export const withoutTls: TlsSettings = { ca: null, cert: null, key: null, serverName: null }

export interface PresentedChain {
  readonly endpoint: string
  readonly chain: readonly X509Certificate[]
}

/** Reads the certificates of the client URLs that responded, and of the peer URLs. */
export async function surveyCertificates(
  { settings, clock, signal }: SurveyContext,
  visits: readonly { readonly url: string }[],
  members: readonly ClusterMember[],
) {
  const tls = settings.tls ?? withoutTls
  const peerUrls = members.flatMap(({ name, peerUrls: urls }) => (name === '' ? [] : urls.slice(0, 1)))
  const read = (prefix: string, urls: readonly string[]) =>
    [...new Set(urls)]
      .filter((url) => url.startsWith('https:'))
      .map(async (url) => ({
        endpoint: `${prefix}${parseEndpoint(url).authority}`,
        chain: mayContact(url, settings.endpoints) ? await readCertificateChain(url, tls, clock, signal) : [],
      }))
  const clientUrls = visits.map(({ url }) => url)
  return certificateFacts(await Promise.all([...read('', clientUrls), ...read('peer ', peerUrls)]), tls)
}

export function certificateFacts(
  presented: readonly PresentedChain[],
  tls: TlsSettings,
): Pick<Facts, 'certificates' | 'unreadCertificates'> {
  const seen = presented.map(({ endpoint, chain }) => ({ labels: { endpoint }, chain }))
  return {
    certificates: expirySamples(seen, tls).map(({ labels, value }) => ({
      name: certificateName(labels.endpoint ?? ''),
      expiryMs: value * 1000,
    })),
    unreadCertificates: presented.filter(({ chain }) => chain.length === 0).map(({ endpoint }) => endpoint),
  }
}
