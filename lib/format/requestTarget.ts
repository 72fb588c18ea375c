import type { AuditRequestItem } from '../contract'

/** Names what a request was for. A list of Secrets says what it covers, because it returns their values. */
export function requestTarget({ verb, resource, namespace, name }: AuditRequestItem): string {
  if (resource === 'secrets' && name === null && (verb === 'list' || verb === 'watch'))
    return `in ${namespace ?? 'all namespaces'}`
  return [namespace, name].filter((part) => part !== null).join('/')
}
