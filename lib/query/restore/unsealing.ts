import type { InputOf, RollbackAdvice } from '../../contract'
import type { Scope } from '../../history/common/scope'
import { withSealsOpen } from '../../redaction/withSealsOpen'
import type { ClusterRef } from '../../store'
import { adviceOf } from './undoAdvice'

/** A rollback or an export has sealed credentials only if an admin asks for them. */

type Selection = Partial<InputOf<'rollback'>>

const selectors = ['key', 'keyBase64', 'prefix', 'prefixBase64', 'namespace', 'app', 'epoch'] as const
const maxNamed = 10

export async function unsealedIfAsked(scope: Scope, cluster: ClusterRef, action: string, input: Selection) {
  if (input.unseal !== 'true') return scope
  const point = input.undo === undefined ? `at ${input.at}` : `undo ${input.undo}`
  const selected = selectors.flatMap((name) =>
    input[name] === undefined ? [] : `${name} ${JSON.stringify(input[name])}`,
  )
  const flags = (['related', 'lost'] as const).filter((name) => input[name] === 'true')
  return withSealsOpen(scope, cluster, `${action}: ${[...selected, point, ...flags].join(', ')}.`)
}

/** `titles` name what the rollback cannot fully restore. */
export function sealedAdvice(scope: Scope, titles: readonly string[]): RollbackAdvice[] {
  if (titles.length === 0) return []
  const named = `${titles.slice(0, maxNamed).join(', ')}${titles.length > maxNamed ? ` and ${titles.length - maxNamed} more` : ''}`
  return adviceOf('sealed', `Without the sealed credentials of ${named}, the rollback is incomplete.${remedyOf(scope)}`)
}

/** An admin's client offers the credentials by itself. */
function remedyOf({ seals, hideOpened }: Scope): string {
  if (hideOpened !== undefined)
    return ' They were sealed with another secret key. If you have it, add it to ETCDSCOPE_SECRET_KEY.'
  return seals === undefined ? ' An admin of the cluster can restore them.' : ''
}
