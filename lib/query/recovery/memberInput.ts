import { withDisplayNames } from '../../core/cluster/memberName'
import { badRequest } from '../../core/errors'
import { isNamedByAddress } from '../../format/etcdctl'
import type { Named } from '../../format/recovery/step'

/** Reads what the operator says about the members. Unless `isStrict` is set, an unknown member is ignored. */

function find<One extends Named & { readonly listedName?: string }>(
  members: readonly One[],
  word: string,
): One | undefined {
  const onHost = members.filter((one) => isNamedByAddress(one) && one.name.replace(/:\d+$/, '') === word)
  const shown = withDisplayNames(members.map((one) => ({ ...one, id: one.id ?? '', name: one.listedName ?? one.name })))
  return (
    members.find(({ name, id }, at) => [name, id, shown[at]?.displayName].includes(word)) ??
    (onHost.length === 1 ? onHost[0] : undefined)
  )
}

function unknownMember(members: readonly Named[], word: string, parameter: string) {
  const names = members.map(({ name, id }) => name || id).join(', ')
  const why = members.some(isNamedByAddress)
    ? " etcd's metrics do not have the names of the members, so use these addresses."
    : ''
  return badRequest(
    parameter,
    `There is no member ${JSON.stringify(word)}. The members are: ${names || 'unknown'}.${why}`,
  )
}

const entriesOf = (list = '') => list.split(',').flatMap((entry) => entry.trim() || [])

/** Splits a list of members that are not known. Without a comma, spaces separate the names. */
export const namesIn = (list = '') => [...new Set(entriesOf(list.includes(',') ? list : list.replace(/\s+/g, ',')))]

/** A space separates names too, unless it is part of one. */
const wordsOf = (members: readonly Named[], list: string | undefined) =>
  entriesOf(list).flatMap((entry) => (find(members, entry) ? entry : entry.split(/\s+/)))

export const unknownIn = (members: readonly Named[], ...lists: (string | undefined)[]) =>
  lists.flatMap((list) => wordsOf(members, list)).filter((word) => find(members, word) === undefined)

/** Resolves a list of names or IDs. */
export function named<One extends Named>(
  members: readonly One[],
  list: string | undefined,
  parameter: string,
  isStrict: boolean,
) {
  return new Set(
    wordsOf(members, list).flatMap((word) => {
      const found = find(members, word)
      if (found === undefined && isStrict) throw unknownMember(members, word, parameter)
      return found ?? []
    }),
  )
}

const addressForm = /^(.+)=([\w.-]+|\[[\da-f:]+\])(?::(\d+):(\d+))?$/is

/** Returns the URLs of each member that moves. They keep their scheme, and their ports unless others are given. */
export function newAddressesOf<One extends Named>(
  members: readonly One[],
  list: string | undefined,
  isStrict: boolean,
) {
  const moved = new Map<One, { clientUrls: string[]; peerUrls: string[]; isMoved: true }>()
  for (const entry of entriesOf(list)) {
    const [, name, host, clientPort, peerPort] = addressForm.exec(entry) ?? []
    const isValid = [clientPort, peerPort].every(
      (port = '1') => Number(port) > 0 && URL.canParse(`http://${host}:${port}`),
    )
    if (name === undefined || !isValid)
      throw badRequest('newAddresses', `${JSON.stringify(entry)} is not NAME=HOST or NAME=HOST:CLIENT_PORT:PEER_PORT.`)
    const member = find(members, name)
    if (member === undefined && isStrict) throw unknownMember(members, name, 'newAddresses')
    if (member === undefined) continue
    const urlsAt = (urls: readonly string[], port: string | undefined) =>
      urls
        .filter((url) => /^https?:/.test(url) && URL.canParse(url))
        .slice(0, 1)
        .map((url) => `${new URL(url).protocol}//${host}:${port ?? /:(\d+)\/?$/.exec(url)?.[1]}`)
    const [clientUrls, peerUrls] = [urlsAt(member.clientUrls, clientPort), urlsAt(member.peerUrls, peerPort)]
    moved.set(member, { clientUrls, peerUrls, isMoved: true })
  }
  return moved
}
