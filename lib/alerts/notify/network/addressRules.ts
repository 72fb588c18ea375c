import { BlockList, isIP } from 'node:net'
import type { NotifySettings } from '../../../config/settings'
import type { ChannelInput } from '../../../contract'
import { isFromSettings } from '../../../contract'

/**
 * Limits the addresses that a channel may connect to, to prevent SSRF. Any user who can edit channels could otherwise
 * reach internal services, such as cloud metadata, databases or etcd. Only public addresses are allowed by default.
 */
export interface TargetPolicy {
  /** Allows every address. */
  readonly allowPrivate: boolean
  /** Additional allowed hosts (`alerts.internal`, `*.corp.example`), addresses and networks (`10.0.0.0/8`). */
  readonly allow: readonly string[]
  /** Allows `siteNetworks`. */
  readonly allowSite?: boolean
  /** How to allow `siteNetworks` for this channel. Absent if they are allowed already, or cannot be. */
  readonly siteAdvice?: string | undefined
}

export function policyOf(
  settings: NotifySettings,
  channel: Pick<ChannelInput, 'allowPrivateAddress'> & { readonly id?: string },
): TargetPolicy {
  const allowSite = channel.allowPrivateAddress === true && !settings.forbidPrivateTargets
  const advice = isFromSettings(channel) ? 'set allowPrivateAddress: true' : 'select "Allow a private address"'
  const siteAdvice = allowSite || settings.forbidPrivateTargets ? undefined : advice
  return { allowPrivate: settings.allowPrivateTargets, allow: settings.allowTargets, allowSite, siteAdvice }
}

/** What an admin can allow for a channel. It excludes link-local addresses, where most clouds serve credentials. */
const siteNetworks = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '::1',
  'fc00::/7',
]
/** The metadata services of Alibaba Cloud, AWS and Google Cloud that are within those networks. */
const metadataNetworks = ['100.100.100.200', 'fd00:ec2::/32', 'fd20:ce::254']

/** Special-purpose networks, from IANA's IPv4 registry. */
const blockedV4: readonly (readonly [string, number])[] = [
  ['0.0.0.0', 8],
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.0.0.0', 24],
  ['192.0.2.0', 24],
  ['192.88.99.0', 24],
  ['192.168.0.0', 16],
  ['198.18.0.0', 15],
  ['198.51.100.0', 24],
  ['203.0.113.0', 24],
  ['224.0.0.0', 4],
  ['240.0.0.0', 4],
]
/** The public IPv6 range. `blockedV6` excludes protocol assignments, documentation and 6to4, which embeds IPv4. */
const publicV6 = ['2000::', 3] as const
const blockedV6: readonly (readonly [string, number])[] = [
  ['2001::', 23],
  ['2001:db8::', 32],
  ['2002::', 16],
  ['3fff::', 20],
]

const blocked = new BlockList()
for (const [network, bits] of blockedV4) blocked.addSubnet(network, bits, 'ipv4')
for (const [network, bits] of blockedV6) blocked.addSubnet(network, bits, 'ipv6')
const global = new BlockList()
global.addSubnet(...publicV6, 'ipv6')

/** Whether a host and its resolved address are allowed. If the address is null (unknown), only the host decides. */
export interface AddressCheck {
  (host: string, address: string | null): boolean
  /** Returns the policy's `siteAdvice` if it would allow this address. */
  readonly siteAdviceFor?: (address: string) => string | undefined
}

/** Returns a function that tests whether a connection to a host may use one of its resolved addresses. */
export function compilePolicy(policy: TargetPolicy): AddressCheck {
  const siteAdviceFor = (address: string) =>
    addressTest({ ...policy, allowSite: true })(address, address) ? policy.siteAdvice : undefined
  return Object.assign(addressTest(policy), { siteAdviceFor })
}

function addressTest(policy: TargetPolicy): AddressCheck {
  if (policy.allowPrivate) return (_host, address) => address === null || isIP(address) !== 0
  const [allowed, site, metadata] = [listOf(policy.allow), listOf(siteNetworks), listOf(metadataNetworks)]
  const hosts = policy.allow.filter((entry) => networkOf(entry) === null).map((entry) => entry.toLowerCase())
  return (host, given) => {
    if (given !== null && isIP(given) === 0) return false
    if (hosts.some((pattern) => matchesHost(pattern, host.toLowerCase().replace(/\.$/, '')))) return true
    if (given === null) return false
    const address = withoutMapping(given)
    const family = isIP(address) === 4 ? 'ipv4' : 'ipv6'
    if (allowed.check(address, family)) return true
    if (policy.allowSite && site.check(address, family)) return !metadata.check(address, family)
    if (blocked.check(address, family)) return false
    return family === 'ipv4' || global.check(address, family)
  }
}

function listOf(entries: readonly string[]): BlockList {
  const list = new BlockList()
  for (const one of entries.map(networkOf)) if (one !== null) list.addSubnet(one.address, one.bits, one.family)
  return list
}

/** Parses an allow list entry as a network or an address. Returns null for anything else, such as a hostname. */
export function networkOf(entry: string): { address: string; bits: number; family: 'ipv4' | 'ipv6' } | null {
  const [address = '', bits] = entry.split('/')
  const version = isIP(address)
  if (version === 0) return null
  const maxBits = version === 4 ? 32 : 128
  const length = bits === undefined ? maxBits : /^\d{1,3}$/.test(bits) ? Number(bits) : Number.NaN
  if (!(length <= maxBits)) return null
  return { address, bits: length, family: version === 4 ? 'ipv4' : 'ipv6' }
}

function matchesHost(pattern: string, host: string): boolean {
  return pattern.startsWith('*.') ? host.endsWith(pattern.slice(1)) : host === pattern
}

/** Converts an IPv4-mapped address such as `::ffff:10.0.0.1`, in any notation, to IPv4. */
function withoutMapping(address: string): string {
  if (isIP(address) !== 6) return address
  const bare = address.split('%')[0] ?? address
  // The URL parser is the only built-in way to canonicalize an IPv6 address.
  const canonical = new URL(`http://[${bare}]/`).hostname.slice(1, -1)
  const mapped = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/.exec(canonical)
  if (mapped === null) return canonical
  const number = Number.parseInt(mapped[1] ?? '', 16) * 65_536 + Number.parseInt(mapped[2] ?? '', 16)
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join('.')
}
