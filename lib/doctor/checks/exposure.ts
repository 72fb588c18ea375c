import { isLoopbackUrl, isUnspecifiedUrl } from '../../core/system/loopback'
import { byValue, type Check, etcdDocs, lackOfSettings, namesOf, passedIfSeen, startedOf, warning } from '../check'
import type { MemberFacts } from '../facts'

const kinds = ['client', 'peer'] as const
type Kind = (typeof kinds)[number]

/** The advertised and the listening URLs that other hosts can reach. */
function exposedUrls(member: MemberFacts, kind: Kind): string[] {
  // An advertised 0.0.0.0 says nothing about where the member listens. The URL at which it responded does.
  const reached = kind === 'client' ? (member.respondedAt ?? []) : []
  const advertised = member[`${kind}Urls`].flatMap((url) => (isUnspecifiedUrl(url) ? reached : url))
  const listened = member.settings?.[`listen-${kind}-urls`]?.split(',') ?? []
  return [...advertised.filter((url) => !isUnspecifiedUrl(url)), ...listened].filter(
    (url) => url !== '' && !isLoopbackUrl(url),
  )
}

/** Undefined if it is not known. A client may also be checked by its password. */
function isAuthenticated({ settings = {}, allowsAnonymous }: MemberFacts, kind: Kind): boolean | undefined {
  if (kind === 'client' && allowsAnonymous !== undefined) return !allowsAnonymous
  const value = settings[kind === 'client' ? 'client-cert-auth' : 'peer-client-cert-auth']
  return value === undefined ? undefined : value === 'true'
}

function faultOf(member: MemberFacts, kind: Kind): string | undefined {
  const urls = exposedUrls(member, kind)
  if (urls.length === 0) return undefined
  const isPlain = urls.some((url) => url.startsWith('http:'))
  if (kind === 'client' && member.allowsAnonymous)
    return `Anyone who can connect may read the keys${isPlain ? ', without TLS,' : ''}`
  if (isPlain) return `The ${kind} traffic has no TLS`
  return isAuthenticated(member, kind) === false ? `No ${kind} certificate is required` : undefined
}

const fixes = {
  client: 'Use https client URLs, with `--cert-file`, `--key-file`, `--trusted-ca-file` and `--client-cert-auth`.',
  peer: 'Use https peer URLs, with `--peer-cert-file`, `--peer-key-file`, `--peer-trusted-ca-file` and `--peer-client-cert-auth`.',
}

export const exposure: Check = {
  id: 'exposure',
  topic: 'Security',
  title: 'TLS and authentication',
  why: "Whoever reaches an unprotected client or peer port can read and change all data, including Kubernetes' Secrets.",
  source: `${etcdDocs}/op-guide/security/`,
  run(facts) {
    const findings = kinds.flatMap((kind) =>
      byValue(startedOf(facts), (member) => faultOf(member, kind)).map(({ value, members }) => {
        const urls = new Set(members.flatMap((member) => exposedUrls(member, kind)))
        return { kind, detail: `${value} on ${namesOf(members)}: ${[...urls].join(', ')}` }
      }),
    )
    if (findings.length > 0)
      return warning(
        findings.map(({ detail }) => detail),
        ...new Set(findings.map(({ kind }) => fixes[kind])),
        'Until then, let a firewall admit only the members and their clients.',
      )
    const isSeen = (member: MemberFacts) =>
      kinds.every(
        (kind) =>
          member.settings?.[`listen-${kind}-urls`] !== undefined &&
          (exposedUrls(member, kind).length === 0 || isAuthenticated(member, kind)),
      )
    const isPrivate = (member: MemberFacts) =>
      isSeen(member) && kinds.every((kind) => exposedUrls(member, kind).length === 0)
    if (startedOf(facts).every(isPrivate)) return null
    return passedIfSeen(facts, isSeen, lackOfSettings(facts), 'Every port beyond loopback has TLS and authentication.')
  },
}
