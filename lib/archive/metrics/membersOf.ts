import { clusterSnapshot } from '../../contract'
import type { ClusterRow } from '../../store'
import type { ImportedMember } from './targetScrapes'

export type KnownMember = ImportedMember & { readonly clientUrls: readonly string[] }

/**
 * Matches each target to a recorded member by its reported ID, or else by address, host name or member name. An
 * unmatched member uses the target as its name, and also as its ID if it reported none.
 */
export function membersOf(
  targets: ReadonlyMap<string, string | null>,
  row: ClusterRow | null,
  given?: readonly KnownMember[],
): Map<string, ImportedMember> {
  const document = clusterSnapshot.safeParse(row?.snapshot?.document)
  const known = given ?? document.data?.members ?? []
  const found = new Map<string, ImportedMember>()
  for (const [target, id] of targets) {
    const address = parseAddress(target)
    const withSame = (part: 'host' | 'name') =>
      known.filter(({ clientUrls }) =>
        clientUrls.some((url) => address !== null && parseAddress(url)?.[part] === address[part]),
      )
    const matches = [
      known.find((member) => member.id === id),
      withSame('host')[0],
      only(withSame('name')),
      known.find(({ name }) => name === target || name === address?.name),
    ]
    const member = matches.find((one) => one !== undefined)
    found.set(target, member === undefined ? { id: id ?? target, name: target } : { id: member.id, name: member.name })
  }
  return found
}

function parseAddress(address: string): { host: string; name: string } | null {
  const url = /^[a-z]+:\/\//.test(address) ? address : `http://${address}`
  if (!URL.canParse(url)) return null
  const { host, hostname } = new URL(url)
  return { host, name: hostname }
}

function only<T>(found: readonly T[]): T | undefined {
  return found.length === 1 ? found[0] : undefined
}
