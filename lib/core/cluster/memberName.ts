/**
 * A member is its ID, and its name is only a label: several members can have the same one. Those are shown with an
 * address, as in `default@10.0.0.2:2379` (ADR 0220).
 */

export interface NamedMember {
  readonly id: string
  readonly name: string
  readonly displayName?: string | undefined
}

type Listed = NamedMember & Readonly<Record<'clientUrls' | 'peerUrls', readonly string[]>>

/** Returns the text that tells a member from all others. One that has never started has only its ID. */
export const memberName = ({ id, name, displayName }: NamedMember) => displayName ?? (name || id)

/** It is also a valid `--name` and file name. */
export const nameWithId = (name: string, id: string) => `${name}-${id}`

/** Undoes `memberName`, for the labels of metrics. */
export const listedName = (shown: string, id = '') =>
  id !== '' && shown.endsWith(`-${id}`) ? shown.slice(0, -id.length - 1) : shown.replace(/@[^@]+:\d+$/, '')

/** Returns the host and port of a member's URL. */
export const addressOf = (url: string) => /^\w+:\/\/([^/@]+:\d+)\/?$/.exec(url)?.[1]

/** Returns the client addresses, and then the peer addresses. */
export const addressesOf = ({ clientUrls, peerUrls }: Pick<Listed, 'clientUrls' | 'peerUrls'>) =>
  [...clientUrls, ...peerUrls].flatMap((url) => addressOf(url) ?? [])

/** Sets `displayName` on the members whose name repeats. */
export function withDisplayNames<Member extends Listed>(members: readonly Member[]): (Member & NamedMember)[] {
  return members.map((member) => {
    const { id, name } = member
    const others = members.filter((other) => other.id !== id)
    if (name === '' || others.every((other) => other.name !== name)) return member
    // All members can advertise one client URL, such as localhost. etcd rejects a repeated peer URL.
    const taken = others.flatMap(addressesOf)
    const address = addressesOf(member).find((one) => !taken.includes(one))
    return { ...member, displayName: address === undefined ? nameWithId(name, id) : `${name}@${address}` }
  })
}

/** Returns the members with the names under which they are shown, for code that only writes text. */
export const asShown = <Member extends NamedMember>(members: readonly Member[]): Member[] =>
  members.map((member) => (member.displayName === undefined ? member : { ...member, name: member.displayName }))

/** Returns the value of the labels `to` and `from` for a peer. The series of two peers must not have the same labels. */
export const peerLabelOf = ({ id, name, displayName }: NamedMember) => (displayName === undefined && name) || id
