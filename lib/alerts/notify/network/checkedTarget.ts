import { lookup } from 'node:dns/promises'
import { isIP, type LookupFunction } from 'node:net'
import { bareHost } from '../../../core/outbound/proxyFor'
import { type AddressCheck, compilePolicy } from './addressRules'

export interface ResolvedAddress {
  readonly address: string
  readonly family: number
}
export type Resolve = (host: string) => Promise<readonly ResolvedAddress[]>

export const systemResolve: Resolve = (host) => lookup(host, { all: true, verbatim: true })

/** The host is not allowed or has no address. The message is shown to the user. */
export class BlockedTargetError extends Error {}

/**
 * Resolves the host once and checks all of its addresses. The caller pins the connection to them, which prevents DNS
 * rebinding. Throws BlockedTargetError or the resolver's error.
 */
export async function checkedAddresses(
  host: string,
  check: AddressCheck,
  resolve: Resolve,
): Promise<readonly ResolvedAddress[]> {
  const bare = bareHost(host)
  const version = isIP(bare)
  const addresses = version === 0 ? await resolve(bare) : [{ address: bare, family: version }]
  const bad = addresses.find(({ address }) => !check(bare, address))
  if (bad !== undefined) {
    const siteAdvice = check.siteAdviceFor?.(bad.address)
    throw new BlockedTargetError(
      `${bare} is ${bad.address === bare ? '' : `${bad.address}, `}a private, local or reserved address, so it is blocked. ` +
        `An admin can ${siteAdvice === undefined ? '' : `${siteAdvice} in the channel, or `}add it to alerts.allowTargets.`,
    )
  }
  if (addresses.length === 0) throw new BlockedTargetError(`${bare} does not resolve to an IP address.`)
  return addresses
}

/** These public services skip the DNS check behind a proxy, where external names often cannot be resolved. */
const isHostedService = compilePolicy({
  allowPrivate: false,
  allow: [
    'hooks.slack.com',
    'discord.com',
    'discordapp.com',
    'api.telegram.org',
    'ntfy.sh',
    'chat.googleapis.com',
    'oapi.dingtalk.com',
    'open.feishu.cn',
    'open.larksuite.com',
    'events.pagerduty.com',
    'events.eu.pagerduty.com',
    'api.opsgenie.com',
    'api.eu.opsgenie.com',
    'api.atlassian.com',
    '*.webhook.office.com',
    '*.logic.azure.com',
    '*.api.powerplatform.com',
  ],
})

/**
 * Applies the address rules to a target behind a proxy. The proxy resolves the name again, so the connection cannot be
 * pinned. With HTTPS, certificate verification detects a rebound name. Throws BlockedTargetError.
 */
export async function checkProxiedTarget(target: URL, check: AddressCheck, resolve: Resolve): Promise<void> {
  const host = bareHost(target.hostname)
  const isTls = target.protocol === 'https:'
  if (check(host, null) || (isTls && isHostedService(host, null))) return
  const blockedError = (reason: string) =>
    new BlockedTargetError(
      `${host} ${reason}, so the proxy might connect to a private address. Add the name to alerts.allowTargets.`,
    )
  await checkedAddresses(host, check, resolve).catch((error: unknown) => {
    throw error instanceof BlockedTargetError ? error : blockedError('cannot be resolved on this machine')
  })
  if (!isTls && isIP(host) === 0) throw blockedError('does not use HTTPS')
}

/** Returns a lookup function that resolves only to the checked addresses. */
export function pinnedLookup(addresses: readonly ResolvedAddress[]): LookupFunction {
  return (_host, options, callback) => {
    const family = options.family === 'IPv4' ? 4 : options.family === 'IPv6' ? 6 : (options.family ?? 0)
    const matching = addresses.filter((one) => family === 0 || one.family === family)
    const first = matching[0]
    if (first === undefined)
      return callback(new Error('The host has no allowed address in the requested IP family.'), '', 0)
    if (options.all === true) callback(null, [...matching])
    else callback(null, first.address, first.family)
  }
}
