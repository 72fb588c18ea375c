import { addressOf } from '../core/cluster/memberName'
import { listText } from '../core/text/listText'

type Urls = Readonly<Record<'clientUrls' | 'peerUrls', readonly string[]>>

/** Returns the client URLs that lead to a peer port. Before etcd 3.6, gRPC works there, and only paths such as /metrics fail. */
export const clientUrlsAtPeerPort = ({ clientUrls, peerUrls }: Urls) =>
  clientUrls.filter((url) => addressOf(url) !== undefined && peerUrls.map(addressOf).includes(addressOf(url)))

export const peerPortText = (name: string, urls: readonly string[]) =>
  `${name} advertises its peer URL ${listText(urls)} to clients, where paths such as /health and /metrics do not work.`

export const clientUrlStep = (names: string) =>
  `Set \`--advertise-client-urls\` of ${names} to the address of its \`--listen-client-urls\`, and restart it.`
