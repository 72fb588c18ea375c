import type { Member } from '../contract/plain'
import { isDefaultEtcdUrl, isLocalUrl } from '../core/system/loopback'
import { etcdctlAt, etcdctlAtMember, etcdctlCredentials, etcdctlOnlyAt } from './clusterCommands'
import { type Argument, commaList, operands, requiredVariable, type Shell, sh } from './shellQuote'

/** Builds etcdctl commands for the operator to run. etcdscope never runs them. */

export type Addressed = Pick<Member, 'name' | 'displayName'> & Record<'clientUrls' | 'peerUrls', readonly string[]>

export const etcdctlSetup = `Run one step at a time and stop if one fails. Unset ETCDCTL_ENDPOINTS first. ${etcdctlCredentials}`

/** Precedes a command that only root may run. */
export const asRoot = 'give etcdctl the credentials of root and any certificates, and run:'

/** By default, etcdctl gives up after 5 s while etcd keeps working. The next step would then block a second member. */
export const longTimeout = '--command-timeout=10m'

/** Prefers a URL that also works from other hosts. */
export const clientUrl = ({ clientUrls }: Addressed): string | undefined =>
  clientUrls.find((url) => !isLocalUrl(url)) ?? clientUrls[0]

/** A member that is known only from its metrics has no URLs, so the operator supplies them in variables. */
export const unknownSetting = (setting: 'NAME' | 'PEER_URL' | 'CLIENT_URL', { name }: Addressed): Shell =>
  requiredVariable(`${setting}_OF_${name}`)

/** Texts add the address to a name that repeats. Commands keep the name. */
export const shownName = ({ name, displayName = name }: Addressed) => displayName

/** Such a member is named after the address of its metrics, unless a Pod or a log supplied its name. */
export const isNamedByAddress = ({ name, peerUrls }: Addressed) => peerUrls.length === 0 && /:\d+$/.test(name)

export const etcdNameOf = (member: Addressed): string | Shell =>
  isNamedByAddress(member) ? unknownSetting('NAME', member) : member.name

export const peerUrlsOf = (member: Addressed): readonly (string | Shell)[] =>
  member.peerUrls.length === 0 ? [unknownSetting('PEER_URL', member)] : member.peerUrls

/** The value of `--initial-cluster` for these members. */
export const initialCluster = (members: readonly Addressed[]): Argument =>
  commaList(
    members.flatMap((member) =>
      peerUrlsOf(member).map((url) =>
        typeof url === 'string' ? `${member.name}=${url}` : sh`${etcdNameOf(member)}=${url}`,
      ),
    ),
  )

export function etcdctlCommand(members: readonly Addressed[], ...args: Argument[]): Shell {
  const endpoints = members.flatMap(
    (member) => clientUrl(member) ?? (member.peerUrls.length === 0 ? unknownSetting('CLIENT_URL', member) : []),
  )
  return sh`${endpoints.length === 0 ? etcdctlAtMember : etcdctlAt(commaList([...new Set(endpoints)]))} ${args}`
}

export const etcdctl = (members: readonly Addressed[], ...args: Argument[]): string =>
  etcdctlCommand(members, ...args).text

/** Names the hosts for a command whose URL would lead to another etcd elsewhere. Empty if it can run anywhere. */
export function whereToRun(members: readonly Addressed[]): string {
  const local = members.filter((one) => isReachedLocally(one, members))
  return local.length === 0 ? '' : ` Run the command on ${anyOf(local)}.`
}

export const anyOf = (members: readonly Addressed[]) => members.map(shownName).join(' or ')

export const etcdctlStep = (text: string, members: readonly Addressed[], ...args: Argument[]) => ({
  text: `${text}${whereToRun(members)}`,
  command: etcdctl(members, ...args),
})

export const grantRootCommand = (endpoints: readonly string[], user = 'USER'): string =>
  sh`${etcdctlOnlyAt(endpoints.join(','))} user grant-role ${operands(user, 'root')}`.text

/** Whether the URL leads to this member only on its own host. Every member of k0s advertises the same loopback URL. */
export function isReachedLocally(member: Addressed, members: readonly Addressed[]): boolean {
  const url = clientUrl(member) ?? ''
  return isDefaultEtcdUrl(url) || (isLocalUrl(url) && sharesUrl(member, members))
}

export const sharesUrl = (member: Addressed, members: readonly Addressed[]) =>
  clientUrl(member) !== undefined &&
  members.some((other) => shownName(other) !== shownName(member) && clientUrl(other) === clientUrl(member))
