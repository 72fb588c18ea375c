import { addressOf } from '../../core/cluster/memberName'
import { isLoopbackUrl, isUnspecifiedUrl } from '../../core/system/loopback'
import { listText } from '../../core/text/listText'
import { etcdctlAtMember, memberIdOr } from '../../format/clusterCommands'
import { withVariableHint } from '../../format/commandVariables'
import { sh } from '../../format/shellQuote'
import { clientUrlStep, clientUrlsAtPeerPort, peerPortText } from '../../format/wrongClientUrls'
import { type Check, etcdDocs, passedIfSeen, startedOf, warning } from '../check'
import type { MemberFacts } from '../facts'

export const memberUrls: Check = {
  id: 'member-urls',
  topic: 'Members',
  title: 'Client and peer URLs',
  why: 'etcd does not check that a URL in the member list leads to that member. Clients that use the list reach the wrong port or member.',
  source: `${etcdDocs}/faq/#configuration`,
  run(facts) {
    const { members } = facts
    const clients = startedOf(facts).flatMap((member) => {
      const detail = clientFaultOf(member, members)
      return detail === undefined ? [] : { detail, fix: clientUrlStep(member.name) }
    })
    const found = [
      ...members.flatMap(unspecifiedUrlsOf),
      ...clients,
      ...members.flatMap((member) => peerFaultOf(member, members) ?? []),
    ]
    if (found.length > 0)
      return warning(
        found.map(({ detail }) => detail),
        ...found.map(({ fix }) => fix),
      )
    const isListed = ({ clientUrls, peerUrls }: MemberFacts) => clientUrls.length > 0 && peerUrls.length > 0
    return members.some(isListed)
      ? passedIfSeen(facts, isListed, 'The member list was not read.', 'No URL leads to another port or member.')
      : null
  },
}

function unspecifiedUrlsOf({ id, name, clientUrls, peerUrls }: MemberFacts) {
  const finding = (urls: readonly string[], flag: string, more = '') => {
    const wrong = urls.filter(isUnspecifiedUrl)
    if (wrong.length === 0) return []
    return {
      detail: `${name} advertises ${listText(wrong)} in ${flag}. Whoever dials that address reaches their own host.`,
      fix: withVariableHint(`Put the address of ${name} into \`${flag}\`, and restart it.${more}`),
    }
  }
  const update = ` If it has already joined, also run \`${sh`${etcdctlAtMember} member update ${memberIdOr(id)} --peer-urls=PEER_URL`}\`.`
  return [
    finding(clientUrls, '--advertise-client-urls'),
    finding(peerUrls, '--initial-advertise-peer-urls', update),
  ].flat()
}

const hasAddress = (urls: readonly string[] = [], url: string) =>
  addressOf(url) !== undefined && urls.map(addressOf).includes(addressOf(url))

/** On separate hosts, the same loopback URL leads to a different member on each. */
const isUnique = (url: string, members: readonly MemberFacts[]) =>
  !isLoopbackUrl(url) || members.every(({ peerUrls }) => peerUrls.every(isLoopbackUrl))

function clientFaultOf(member: MemberFacts, members: readonly MemberFacts[]): string | undefined {
  const { name, clientUrls } = member
  const atPeerPort = clientUrlsAtPeerPort(member)
  if (atPeerPort.length > 0) return peerPortText(name, atPeerPort)
  const others = members.filter((one) => one !== member && !one.isUnstarted)
  for (const url of clientUrls.filter((one) => isUnique(one, members))) {
    const peer = others.find(({ peerUrls }) => hasAddress(peerUrls, url))
    if (peer) return `${name} advertises ${url} to clients, which is the peer URL of ${peer.name}.`
    // A URL that all members advertise is a load balancer.
    if (others.every((one) => hasAddress(one.clientUrls, url))) continue
    const owner = others.find((one) => hasAddress(one.respondedAt, url) && hasAddress(one.clientUrls, url))
    if (owner && !hasAddress(member.respondedAt, url))
      return `${name} advertises ${url} to clients, but ${owner.name} responds there.`
  }
  return closedPortOf(member)
}

/** Finds a URL whose host is known to be the member's own, and whose port it does not listen on. */
function closedPortOf({ name, clientUrls, respondedAt = [], settings }: MemberFacts): string | undefined {
  const parsed = (urls: readonly string[]) => urls.flatMap((url) => (addressOf(url) ? (URL.parse(url) ?? []) : []))
  const listened = settings?.['listen-client-urls']?.split(/,\s*/) ?? []
  const isListened = ({ port }: URL) => parsed(listened).some((one) => one.port === port)
  const ownHosts = [...parsed(listened), ...parsed(respondedAt).filter(isListened)].map(({ hostname }) => hostname)
  const closed = clientUrls.filter(
    (url) =>
      !hasAddress(respondedAt, url) && parsed([url]).some((one) => ownHosts.includes(one.hostname) && !isListened(one)),
  )
  if (closed.length === 0) return undefined
  return `${name} advertises ${listText(closed)} to clients, but listens at ${listText(listened)}. That is wrong unless a proxy forwards the port.`
}

/** A member that has started has proved its peer URL. */
function peerFaultOf({ id, name, isUnstarted, peerUrls }: MemberFacts, members: readonly MemberFacts[]) {
  const url = peerUrls.find((one) => isUnstarted && members.some(({ clientUrls }) => hasAddress(clientUrls, one)))
  const owner = members.find(({ clientUrls }) => url !== undefined && hasAddress(clientUrls, url))
  if (owner === undefined) return undefined
  return {
    detail: `${name} was added with the peer URL ${url}, which is the client URL of ${owner.name}.`,
    fix: withVariableHint(
      `Correct it with \`${sh`${etcdctlAtMember} member update ${memberIdOr(id)} --peer-urls=PEER_URL`}\`.`,
    ),
  }
}
