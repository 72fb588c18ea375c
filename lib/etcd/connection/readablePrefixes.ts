import { maxScopeEntries } from '../../config/clusters/scopeSettings'
import { AppError } from '../../core/errors'
import { isPrefixRange } from '../../core/text/keyBytes'
import type { MemberConnection } from './memberConnection'

/** A list of prefixes is separated by commas, is trimmed, and has no wildcards. */
const isListable = (prefix: string) => prefix !== '' && prefix === prefix.trim() && !/[,*\p{Cc}\ufffd]/u.test(prefix)

/**
 * Returns the prefixes that a user's roles may read, or none if etcd does not tell. Single keys and other ranges are left
 * out, because a scope cannot name them.
 */
export async function readablePrefixes({ access }: MemberConnection, user: string): Promise<string[]> {
  try {
    const permissions = await Promise.all((await access.rolesOf(user)).map((role) => access.permissionsOf(role)))
    const prefixes = permissions
      .flat()
      .filter(({ type, key, rangeEnd }) => type !== 'write' && isPrefixRange(key, rangeEnd))
      .map(({ key }) => Buffer.from(key).toString('utf8'))
      .filter(isListable)
    const widest = [...new Set(prefixes)].filter(
      (prefix) => !prefixes.some((other) => other !== prefix && prefix.startsWith(other)),
    )
    return widest.length > maxScopeEntries.include ? [] : widest.sort()
  } catch (error) {
    if (error instanceof AppError) return []
    throw error
  }
}
