import type { AlertExpression, LabelMatcher } from '../../contract'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import { peerLabelOf } from '../../core/cluster/memberName'

/**
 * etcdscope identifies members and peers by name. Prometheus identifies a peer by its ID, and a member by its scrape
 * address, whose port may differ from the client port. Exported rules therefore match hosts or IDs instead of names.
 */
export interface NamedMember {
  readonly id: string
  readonly name: string
  readonly displayName?: string | undefined
  readonly clientUrls: readonly string[]
}

/** Thrown if a matcher selects no known member, or only members without a known address. */
export class UnknownMember extends Error {}

/** Rewrites member and peer matchers for Prometheus. Throws {@link UnknownMember} if one selects no known member. */
export function withInstances(node: AlertExpression, members: readonly NamedMember[]): AlertExpression {
  const where =
    'where' in node && node.op !== 'changes' ? { where: node.where.map((one) => toInstanceMatcher(one, members)) } : {}
  const inner = (part: AlertExpression) => withInstances(part, members)
  const parts = {
    ...('of' in node ? { of: inner(node.of) } : {}),
    ...('left' in node ? { left: inner(node.left), right: inner(node.right) } : {}),
  }
  return { ...node, ...where, ...parts } as AlertExpression
}

function toInstanceMatcher(matcher: LabelMatcher, members: readonly NamedMember[]): LabelMatcher {
  const isPeer = matcher.name === 'to' || matcher.name === 'from'
  if (!isPeer && matcher.name !== 'member' && matcher.name !== 'member_id') return matcher
  // An empty value only tests whether the label exists.
  if (matcher.value === '') return matcher
  const isNegative = matcher.op.startsWith('!')
  const matches = compileMatchers([matcher])
  const labelsOf = (one: NamedMember) =>
    isPeer ? { [matcher.name]: peerLabelOf(one) } : { member: one.name, member_id: one.id }
  // For `!=` and `!~`, list the members to exclude. The exported rule then also covers members that join later.
  const selected = members.filter((one) => matches(labelsOf(one)) !== isNegative)
  const patterns = isPeer ? selected.map(({ id }) => id) : instancePatterns(selected, members)
  if (patterns.length === 0) {
    throw new UnknownMember(`no known member matches ${matcher.name}${matcher.op}${JSON.stringify(matcher.value)}`)
  }
  const value = [...new Set(patterns)].join('|')
  return { name: isPeer ? matcher.name : 'instance', op: isNegative ? '!~' : '=~', value }
}

/** Builds `instance` patterns. They match any port, unless an unselected member shares the host. */
function instancePatterns(selected: readonly NamedMember[], members: readonly NamedMember[]): string[] {
  const others = members.filter((one) => !selected.includes(one)).flatMap(({ clientUrls }) => clientUrls.map(hostOf))
  return selected.flatMap(({ clientUrls }) =>
    clientUrls.map((url) => {
      const host = hostOf(url)
      return others.includes(host) ? escaped(new URL(url).host) : `${escaped(host)}(:[0-9]+)?`
    }),
  )
}

const hostOf = (url: string) => new URL(url).hostname
const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
