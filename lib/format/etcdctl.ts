import type { Member } from '../contract/plain'
import { shellQuote } from './shellQuote'

/** Builds etcdctl commands for the operator to run. etcdscope never runs them. */

export type Addressed = Pick<Member, 'name'> & Record<'clientUrls' | 'peerUrls', readonly string[]>

export const etcdctlSetup =
  'Run one step at a time and stop if one fails. Unset ETCDCTL_ENDPOINTS first. If etcd needs credentials, set ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY or ETCDCTL_USER.'

/** By default, etcdctl gives up after 5 s while etcd keeps working. The next step would then block a second member. */
export const longTimeout = '--command-timeout=10m'

/** Prefers a URL that also works from other hosts. */
export function clientUrl({ clientUrls, peerUrls, name }: Addressed): string | undefined {
  // A member that is known only from its metrics has no URLs.
  if (clientUrls.length === 0 && peerUrls.length === 0) return `CLIENT_URL_OF_${name}`
  return clientUrls.find((url) => !/^unix|\/\/(localhost:|127\.|0\.0\.0\.0|\[::1?\])/.test(url)) ?? clientUrls[0]
}

export const peerUrlsOf = ({ name, peerUrls }: Addressed): readonly string[] =>
  peerUrls.length === 0 ? [`PEER_URL_OF_${name}`] : peerUrls

/** The value of `--initial-cluster` for these members. */
export const initialCluster = (members: readonly Addressed[]): string =>
  members.flatMap((member) => peerUrlsOf(member).map((url) => `${member.name}=${url}`)).join(',')

export function etcdctl(members: readonly Addressed[], ...args: string[]): string {
  const endpoints = new Set(members.flatMap((member) => clientUrl(member) ?? []))
  return ['etcdctl', `--endpoints=${[...endpoints].join(',')}`, ...args].map(shellQuote).join(' ')
}

/** The timestamp keeps a repeated procedure from overwriting an earlier snapshot. */
export const saveSnapshot = (member: Addressed): string =>
  `${etcdctl([member], 'snapshot', 'save')} "etcd-$(date +%Y%m%d-%H%M%S).db"`
