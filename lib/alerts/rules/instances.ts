import type { AlertExpression, LabelMatcher } from '../../contract'
import { compileMatchers } from './labelMatch'

/**
 * A member has a name here; Prometheus knows it by the address that it scrapes, whose port may be another one, and a
 * peer by its id. So a matcher of names becomes one of hosts or of ids.
 */
export interface KnownMember {
  readonly id: string
  readonly name: string
  readonly clientUrls: readonly string[]
}

/** Names that no member has, or none of whose addresses is known. */
export class UnknownMember extends Error {}

/** Throws {@link UnknownMember} when a matcher names none that is known. */
export function withInstances(node: AlertExpression, members: readonly KnownMember[]): AlertExpression {
  const where =
    'where' in node && node.op !== 'changes' ? { where: node.where.map((one) => matcher(one, members)) } : {}
  const inner = (part: AlertExpression) => withInstances(part, members)
  const parts = {
    ...('of' in node ? { of: inner(node.of) } : {}),
    ...('left' in node ? { left: inner(node.left), right: inner(node.right) } : {}),
  }
  return { ...node, ...where, ...parts } as AlertExpression
}

function matcher(written: LabelMatcher, members: readonly KnownMember[]): LabelMatcher {
  const isPeer = written.name === 'to' || written.name === 'from'
  if (!isPeer && written.name !== 'member' && written.name !== 'member_id') return written
  // Whether there is such a label at all.
  if (written.value === '') return written
  const isNegative = written.op.startsWith('!')
  const matches = compileMatchers([written])
  const labelsOf = ({ id, name }: KnownMember) =>
    isPeer ? { [written.name]: name === '' ? id : name } : { member: name, member_id: id }
  // Of `!=` the others are named: a member that comes later is then not left out.
  const meant = members.filter((one) => matches(labelsOf(one)) !== isNegative)
  const patterns = isPeer ? meant.map(({ id }) => id) : placesOf(meant, members)
  if (patterns.length === 0) {
    throw new UnknownMember(`no known member matches ${written.name}${written.op}${JSON.stringify(written.value)}`)
  }
  const value = [...new Set(patterns)].join('|')
  return { name: isPeer ? written.name : 'instance', op: isNegative ? '!~' : '=~', value }
}

/** On a host of its own a member may be scraped at any port; beside others only the port tells them apart. */
function placesOf(meant: readonly KnownMember[], members: readonly KnownMember[]): string[] {
  const others = members.filter((one) => !meant.includes(one)).flatMap(({ clientUrls }) => clientUrls.map(hostOf))
  return meant.flatMap(({ clientUrls }) =>
    clientUrls.map((url) => {
      const host = hostOf(url)
      return others.includes(host) ? escaped(new URL(url).host) : `${escaped(host)}(:[0-9]+)?`
    }),
  )
}

const hostOf = (url: string) => new URL(url).hostname
const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
