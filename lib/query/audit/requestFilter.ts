import type { InputOf } from '../../contract'
import { shortUser } from '../../contract/plain'
import { badRequest } from '../../core/errors'
import type { AuditRequest } from '../../store/interfaces/audit'

/** The filter of requests by user and object. It ignores case and surrounding spaces, and `*` matches any text. */

function containing(typed: string): (text: string) => boolean {
  const parts = typed.trim().toLowerCase().split('*')
  return (text) => {
    const folded = text.toLowerCase()
    let at = 0
    return parts.every((part) => {
      const found = folded.indexOf(part, at)
      at = found + part.length
      return found !== -1
    })
  }
}

export function requestFilterOf(input: Pick<InputOf<'requests'>, 'user' | 'namespace' | 'name'>) {
  const hasUser = containing(input.user ?? '')
  // kubectl names an object as secret/NAME.
  const path = (input.name ?? '').trim().replace(/^(secrets?|pods?)\//i, '')
  const [name = '', namespaceOfName, ...rest] = path.split('/').reverse()
  if (rest.length > 0) throw badRequest('name', 'name must be a part of a name, or NAMESPACE/NAME.')
  const hasName = containing(name)
  const namespaceLists = [input.namespace, namespaceOfName]
    .map((list = '') => list.toLowerCase().match(/[^\s,]+/g) ?? [])
    .filter((list: readonly string[]) => list.length > 0)
  if (namespaceLists.flat().some((namespace) => namespace.includes('*')))
    throw badRequest('namespace', 'A namespace cannot have a wildcard. Separate several names with commas.')

  return (request: AuditRequest): boolean => {
    const { user, actingAs, agent, from, verb, namespace } = request
    // A list returns every object with its data, so it answers "who read this Secret?" too.
    const isOfAll = request.name === '' && (verb === 'list' || verb === 'watch')
    return (
      (isOfAll || hasName(request.name)) &&
      ((isOfAll && namespace === '') || namespaceLists.every((list: readonly string[]) => list.includes(namespace))) &&
      [user, shortUser(user), actingAs, shortUser(actingAs), agent, ...from].some(hasUser)
    )
  }
}
