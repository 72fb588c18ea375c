import type { Change } from '../contract'
import { printKeyName } from '../core/text/printedKey'
import { helmReleaseOf } from './helmRelease'
import { kindLabelOfResource } from './kindLabel'
import { formatCount, plural } from './units'

/** Names an operation as people do, for its page, the summary and the search. */

type Named = Pick<Change, 'key' | 'keyBase64' | 'resource' | 'namespace' | 'name'>

const verbs = { create: 'Creation', update: 'Change', delete: 'Deletion' }

export function changedObjectName(change: Named): string {
  const { resource, namespace, name } = change
  if (resource === null || name === null) return printKeyName(change)
  return `${kindLabelOfResource(resource)} ${namespace === null ? '' : `${namespace}/`}${name}`
}

/** The longest prefix that ends with a slash and that all keys have. */
export function sharedBranch(changes: readonly Named[]): string {
  const [first = '', ...others] = changes.map(printKeyName)
  let branch = first.replace(/[^/]*$/, '')
  for (const key of others) while (!key.startsWith(branch)) branch = branch.replace(/[^/]*\/$/, '')
  return branch
}

/** `writes` are sorted newest first. */
export function operationName(writes: readonly Change[], isMinimum = false): string {
  const [newest] = writes
  if (newest === undefined) return ''
  const { tool, title, release } = newest.grouping?.operation ?? {}
  // Flux can keep a release's Secrets in another namespace than its objects.
  const objects = writes.filter((one) => helmReleaseOf(one) === null)
  const namespaces = [...new Set(objects.flatMap(({ namespace }) => namespace ?? []))]
  const only = namespaces.length === 1 ? namespaces[0] : undefined
  if (release !== undefined) return `Helm ${release.action} of ${release.name} in ${only ?? release.namespace}`
  if (tool === 'transaction' && writes.length > 1) {
    const [branch, keys] = [sharedBranch(writes), `${isMinimum ? 'at least ' : ''}${plural(writes.length, 'key')}`]
    const what = writes.every(({ op }) => op === 'delete') ? `Deletion of ${keys}` : `Transaction with ${keys}`
    return branch.length > 1 ? `${what} under ${branch}` : what
  }
  if (title === undefined || tool === 'transaction' || (tool === 'command' && writes.length === 1))
    return `${verbs[newest.op]} of ${changedObjectName(newest)}`
  if (tool !== 'command' || namespaces.length === 0) return title
  return `${title} in ${only ?? `${formatCount(namespaces.length)} namespaces`}`
}
