import { type RecordingScope, scopeLists } from '../../core/cluster/recordingScope'
import { badSetting } from '../badSetting'
import { type Environment, readText } from '../environment'

type ListName = (typeof scopeLists)[number]
type Lists = Readonly<Partial<Record<ListName, readonly string[] | undefined>>>

/** The limits for included prefixes and namespaces are low, because each entry can need its own watches. */
export const maxScopeEntries: Readonly<Record<ListName, number>> = {
  include: 32,
  exclude: 500,
  namespaces: 50,
  excludeNamespaces: 500,
}
const namespacePattern = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/

/** Normalizes the lists, so that a different order or a duplicate entry does not count as a change of scope. */
export function recordingScopeOf(lists: Lists, where: (list: ListName) => string): RecordingScope | undefined {
  const read = (name: ListName, normalise: (entry: string, fail: (rule: string) => never) => string) => {
    const entries = (lists[name] ?? []).map((entry) =>
      normalise(entry.trim(), (rule) => {
        throw badSetting(where(name), `${where(name)} contains ${JSON.stringify(entry)}. ${rule}`)
      }),
    )
    if (entries.length > maxScopeEntries[name]) {
      throw badSetting(
        where(name),
        `${where(name)} has ${entries.length} entries. The maximum is ${maxScopeEntries[name]}.`,
      )
    }
    return [...new Set(entries)].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
  }
  const prefixes = (name: ListName) =>
    read(name, (entry, fail) => {
      const prefix = entry.replace(/\*+$/, '')
      return prefix === '' || prefix.includes('*')
        ? fail('Use a key prefix without wildcards, such as /team/.')
        : prefix
    }).filter((prefix, _, all) => !all.some((other) => other !== prefix && prefix.startsWith(other)))
  const namespaces = (name: ListName) =>
    read(name, (entry, fail) =>
      namespacePattern.test(entry) ? entry : fail('Use the exact name of a namespace, such as shop.'),
    )
  const scope = {
    include: prefixes('include'),
    exclude: prefixes('exclude'),
    namespaces: namespaces('namespaces'),
    excludeNamespaces: namespaces('excludeNamespaces'),
  }
  const empty =
    scope.include.find((prefix) => scope.exclude.some((excluded) => prefix.startsWith(excluded))) ??
    scope.namespaces.find((name) => scope.excludeNamespaces.includes(name))
  if (empty !== undefined) {
    const at = where(scope.include.includes(empty) ? 'include' : 'namespaces')
    throw badSetting(at, `${at} contains ${empty}, which is also excluded. Remove it from one of the lists.`)
  }
  return scopeLists.some((list) => scope[list].length > 0) ? scope : undefined
}

const variables: Readonly<Record<ListName, string>> = {
  include: 'ETCDSCOPE_INCLUDE',
  exclude: 'ETCDSCOPE_EXCLUDE',
  namespaces: 'ETCDSCOPE_NAMESPACES',
  excludeNamespaces: 'ETCDSCOPE_EXCLUDE_NAMESPACES',
}

/** Splits a list as it is typed in a variable, a flag or a field. */
export const splitList = (text: string): string[] =>
  text
    .split(/[,\n]/)
    .map((entry) => entry.trim())
    .filter(Boolean)

export function environmentScope(env: Environment): RecordingScope | undefined {
  const entries = (list: ListName) => splitList(readText(env, variables[list]) ?? '')
  return recordingScopeOf(
    Object.fromEntries(scopeLists.map((list) => [list, entries(list)])),
    (list) => variables[list],
  )
}
