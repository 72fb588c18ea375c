import { type ChannelTarget, customHeadersOf, fieldsOf } from '../../../contract'
import type { Secrets } from './sealedSecrets'

/** Splits a channel's target into public fields and secrets, and merges them again. */

type Kind = ChannelTarget['kind']

/** Lists the secret fields of a channel kind. The API's `secretSet` reports whether the first of them is set. */
const secretNames = (kind: Kind) => fieldsOf(kind).flatMap(({ name, secret }) => (secret === undefined ? [] : [name]))

export interface SplitTarget {
  /** The fields that may be stored in plain text and returned by the API. */
  readonly shown: Readonly<Record<string, unknown>> & { readonly kind: Kind }
  readonly secrets: Secrets
}

/** A URL query often contains a token, so it is stored with the secrets and displayed as `?…`. */
export function splitTarget(target: ChannelTarget): SplitTarget {
  const names = secretNames(target.kind)
  const shown: Record<string, unknown> = {}
  const secrets: Record<string, string> = {}
  for (const [name, value] of Object.entries(target)) {
    // Empty headers remove the stored ones.
    if (value === undefined || (name === 'headers' && value === '')) continue
    if (names.includes(name)) secrets[name] = String(value)
    else if (name === 'url' && shownUrl(String(value), target) !== value) {
      secrets.url = String(value)
      shown.url = shownUrl(String(value), target)
    } else shown[name] = value
  }
  return { shown: { ...shown, kind: target.kind }, secrets }
}

export function secretStatus(kind: Kind, secrets: Secrets) {
  const storedSecrets = secretNames(kind).filter((name) => Object.hasOwn(secrets, name))
  return { secretSet: storedSecrets.includes(secretNames(kind)[0] ?? ''), storedSecrets }
}

/** Merges the public fields and the secrets. The caller must validate the result. */
export function joinTarget(shown: object, secrets: Secrets): object {
  return { ...shown, ...secrets }
}

/**
 * Fills in the stored secrets that an edited target omits. If the edit would send a stored secret to a different
 * receiver, `moved` is the name of that secret.
 */
export function keepSecrets(
  changed: ChannelTarget,
  stored: ChannelTarget,
): { readonly target: object; readonly moved: string | null } {
  if (changed.kind !== stored.kind) return { target: changed, moved: null }
  const before = new Map<string, unknown>(Object.entries(stored))
  const target = new Map<string, unknown>(Object.entries(changed))
  const storedUrl = before.get('url')
  let moved: string | null = null
  if (typeof storedUrl === 'string' && target.get('url') === shownUrl(storedUrl, stored)) {
    target.set('url', storedUrl)
    // Otherwise, removing the body would reveal the path.
    if (hasSecretPath(stored) && !hasSecretPath(changed) && new URL(storedUrl).pathname !== '/') moved = 'url'
  }
  for (const { name, secret } of fieldsOf(changed.kind)) {
    if (secret === undefined || target.get(name) !== undefined || before.get(name) === undefined) continue
    // A new credential replaces one of another type, and a password goes with its user.
    if (
      changed.kind === 'webhook' &&
      credentials.includes(name) &&
      (name === 'password') !== (changed.user !== undefined)
    )
      continue
    if (credentials.includes(name) && credentials.some((one) => Reflect.get(changed, one) !== undefined)) continue
    target.set(name, before.get(name))
    if (secret === 'sent' && receiverOf(target) !== receiverOf(before)) moved = name
  }
  return { target: Object.fromEntries(target), moved }
}

/** A webhook with its own body usually posts to a chat service, and some of those have their token in the path. */
const hasSecretPath = (target: ChannelTarget) => target.kind === 'webhook' && target.body !== undefined

function shownUrl(url: string, target: ChannelTarget): string {
  const parsed = new URL(url)
  if (hasSecretPath(target) && parsed.pathname !== '/') return `${parsed.origin}/…`
  return parsed.search === '' ? url : `${parsed.origin}${parsed.pathname}?…`
}

function receiverOf(target: ReadonlyMap<string, unknown>): string {
  const url = target.get('url')
  if (typeof url === 'string') return new URL(url).origin
  // Whoever chooses the CA can impersonate the host.
  return `${target.get('host') ?? 'default'}:${target.get('port') ?? ''} ${target.get('ca') ?? ''}`
}

const credentials = ['authorization', 'bearerToken', 'password']

/** A pasted secret often ends with a line break, which no header can contain. */
export function authorizationOf(target: ChannelTarget): { authorization?: string } {
  if (target.kind !== 'webhook' && target.kind !== 'alertmanager') return {}
  const { authorization, bearerToken, user, password = '' } = target
  if (authorization !== undefined) return { authorization: authorization.trim().replace(/^authorization:\s*/i, '') }
  if (bearerToken !== undefined) return { authorization: `Bearer ${bearerToken.trim().replace(/^bearer\s+/i, '')}` }
  return user === undefined ? {} : { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

/** Lists the strings to redact from a receiver's response, which may echo the request. */
export function secretsIn(target: ChannelTarget): string[] {
  const values = secretNames(target.kind).map((name) => Reflect.get(target, name))
  const url = 'url' in target && target.url !== undefined ? new URL(target.url) : null
  const parts = url === null ? [] : [url.search.slice(1), url.pathname.slice(1), ...url.searchParams.values()]
  // A short last segment is a word such as "send" instead of a token.
  const token = hasSecretPath(target) ? url?.pathname.match(/[^/]{12,}$/)?.[0] : undefined
  const header = authorizationOf(target).authorization?.replace(/^\S+ +/, '')
  // A receiver can echo one part of a value, such as the token after its scheme, or one cookie.
  const ofHeaders = Object.values(customHeadersOf(target.kind === 'webhook' ? target.headers : '')).flatMap((value) => [
    value,
    ...value.split(/[\s;,="]+/),
  ])
  // A short secret inside a longer one would otherwise leave the rest of that one.
  return [...values, ...parts, token, header, ...ofHeaders]
    .filter((text) => typeof text === 'string' && text.length >= minSecretLength)
    .sort((a, b) => b.length - a.length)
}

/** Redacting shorter strings would remove ordinary words. */
const minSecretLength = 4
