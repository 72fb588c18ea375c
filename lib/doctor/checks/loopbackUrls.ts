import { isLocalUrl } from '../../core/system/loopback'
import { etcdctlAtMember, memberIdOr } from '../../format/clusterCommands'
import { withVariableHint } from '../../format/commandVariables'
import { type Check, distributionOf, etcdDocs, passedIfSeen, warning } from '../check'

const clientFix =
  "If clients connect from other hosts, put the member's own address into `--listen-client-urls` and `--advertise-client-urls`, and restart it."

export const loopbackUrls: Check = {
  id: 'loopback-urls',
  topic: 'Members',
  title: 'Advertised URLs',
  why: 'Clients and peers dial the URLs that a member advertises. On another host, a loopback URL leads to the wrong machine.',
  source: `${etcdDocs}/faq/#configuration`,
  run(facts) {
    const { members } = facts
    const { name, hasLocalClients } = distributionOf(facts)
    const hasSeparateHosts = members.length > 1 && members.some(({ peerUrls }) => !peerUrls.every(isLocalUrl))
    const advertised = (kind: 'client' | 'peer') =>
      (hasSeparateHosts ? members : []).flatMap((member) => {
        const urls = member[`${kind}Urls`]
        const isUseless = urls.length > 0 && urls.every(isLocalUrl)
        return isUseless ? `${member.name} advertises only the ${kind} URL ${urls.join(', ')}.` : []
      })
    const [clients, peers] = [hasLocalClients ? [] : advertised('client'), advertised('peer')]
    if (clients.length > 0 || peers.length > 0)
      return warning(
        [...peers, ...clients, 'The peer URLs show that the members are on separate hosts.'],
        ...(peers.length > 0
          ? [
              withVariableHint(
                `Change the peer URL with \`${etcdctlAtMember} member update ${memberIdOr(null)} --peer-urls=NEW_URL\`. The flag alone has no effect.`,
              ),
            ]
          : []),
        ...(clients.length > 0 ? [clientFix] : []),
      )
    if (!hasSeparateHosts && facts.isComplete && members.every(({ peerUrls }) => peerUrls.length > 0)) return null
    return passedIfSeen(
      facts,
      ({ clientUrls, peerUrls }) => clientUrls.length > 0 && peerUrls.length > 0,
      'The member list was not read.',
      hasLocalClients
        ? `No member advertises only loopback URLs to its peers. ${name} serves clients on loopback by design.`
        : 'No member on a separate host advertises only loopback URLs.',
    )
  },
}
