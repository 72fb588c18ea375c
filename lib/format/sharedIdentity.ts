import { nameWithId } from '../core/cluster/memberName'
import { isLocalUrl } from '../core/system/loopback'
import { listText } from '../core/text/listText'
import type { Addressed } from './etcdctl'

/**
 * Finds members that a name or a client URL does not tell apart. etcd lists what each process publishes, so this happens
 * when a member starts on a copy of another's data directory. A step for one of them could then hit the other.
 */

export type Identified = Addressed & { readonly id: string | null; readonly isLearner: boolean }

const sharesName = (a: Identified, b: Identified) => a.name !== '' && a.name === b.name

/** Returns the member's name, with its ID if another member has the same. */
export const distinctName = (member: Identified, members: readonly Identified[]) =>
  member.id !== null && members.some((other) => other.id !== member.id && sharesName(member, other))
    ? nameWithId(member.name, member.id)
    : member.name

/** A URL that all members advertise is a convention, such as a load balancer or the loopback URL of k0s. */
function sharedUrlOf(a: Identified, b: Identified, members: readonly Identified[]): string | undefined {
  const isCommon = (url: string) =>
    members.every(({ clientUrls }) => clientUrls.length === 0 || clientUrls.includes(url))
  const remote = a.clientUrls.filter((url) => !isLocalUrl(url))
  return (remote.length > 0 ? remote : a.clientUrls).find((url) => b.clientUrls.includes(url) && !isCommon(url))
}

/** Says what a member shares with one of `others`. Returns null if it shares nothing. */
export function sharedIdentity(member: Identified, others: readonly Identified[], members: readonly Identified[]) {
  for (const other of others.filter(({ id }) => id !== member.id)) {
    const url = sharedUrlOf(member, other, members)
    const shared = [
      ...(sharesName(member, other) ? [`the name ${member.name}`] : []),
      ...(url ? [`the client URL ${url}`] : []),
    ]
    if (shared.length === 0) continue
    const described = [member, other].map(({ id, peerUrls }) => `${id} (peer URL ${peerUrls.join(', ') || 'unknown'})`)
    return `The members ${listText(described)} both have ${listText(shared)}.`
  }
  return null
}

export const identityChecks = [
  'On the host of each peer URL, check which member ID etcd logs as local-member-id, and compare its --name, --advertise-client-urls and --data-dir with what that host should have. A copied data directory carries the ID of its source.',
  'Start the member that is down with its own name, URLs and original data directory, if that still exists. Run `etcdscope recover` again when each member has its own name and client URL.',
]
