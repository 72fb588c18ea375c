import { formatCount } from '@/app/_client/format'
import type { RedactionResponse, RedactionRuleItem } from '@/lib/contract'

const maxResourcesNamed = 3

/** Describes what a rule redacts, such as "whole values of tokens.example.io". */
export function describeRedactionRule({ resources, keyPrefix, path }: RedactionRuleItem): string {
  const what = path ?? 'whole values'
  if (keyPrefix === '') return `${what} of every key`
  if (keyPrefix !== null) return `${what} of keys that begin with ${keyPrefix} or /${keyPrefix}`
  if (resources.length === 0) return 'nothing yet'
  const named = resources.slice(0, maxResourcesNamed).join(', ')
  return `${what} of ${named}${resources.length > maxResourcesNamed ? ` and ${resources.length - maxResourcesNamed} more` : ''}`
}

/** Warns about stored values that predate their redaction rule and are not purged. Returns null if none was found. */
export function unpurgedWarning({ rules }: RedactionResponse): string | null {
  const versions = rules.reduce((sum, { inClear }) => sum + inClear, 0)
  if (versions === 0) return null
  const stored = versions === 1 ? 'One version was' : `${formatCount(versions)} versions were`
  return `${stored} stored before the rule was added. Such values are hidden, but they stay in the database until you run etcdscope purge. Rotate those credentials.`
}

export function describeDefaultRedaction({ credentialConfigMaps, disabledDefaults }: RedactionResponse): string {
  return [
    `Values of Secrets${credentialConfigMaps ? ' and of ConfigMaps with probable credentials' : ''} are never stored.`,
    'Built-in rules remove private keys and the credentials of known applications.',
    'Other recognized credentials, such as DB_PASSWORD or a password in a URL, are sealed: only an admin can open them.',
    ...(disabledDefaults.length === 0 ? [] : [`These built-in rules are turned off: ${disabledDefaults.join(', ')}.`]),
  ].join(' ')
}
