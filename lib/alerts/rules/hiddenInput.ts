import type { Check } from '../../applications/profile'
import { ifAllowed } from '../../query/allClusters/selectClusters'
import { checksAt, hasChecks } from '../../query/applications/checks'
import { discover } from '../../query/applications/discover'
import { profilesOf } from '../../query/applications/profilesOf'
import type { Scope } from '../../query/common/scope'
import { canHideNames } from '../../query/redaction/canRedact'
import type { ClusterRow } from '../../store'
import type { ruleDependencies } from '../evaluation/dependencies'
import { checksOfState } from '../evaluation/states/checkResults'

/** Returns a function that says why a rule cannot see a part of what is recorded, as after a new redaction rule. */
export function hiddenInputsOf(scope: Scope, cluster: ClusterRow) {
  const hidesNames = canHideNames(scope.redacted?.[cluster.name]?.redact, profilesOf(cluster))
  let checks: Promise<Check[] | null | undefined> | undefined

  return async ({ changes, states }: ReturnType<typeof ruleDependencies>): Promise<string | undefined> => {
    const page = { order: 'desc', limit: 1, after: null } as const
    for (const name of hidesNames ? changes.flatMap(({ where }) => where.name ?? []) : []) {
      // A name that never existed gets the same text, so that it confirms no guess.
      if ((await scope.reader.changes(cluster, { name }, page)).length === 0)
        return 'No recorded object has the name in this rule. If its name is redacted, filter by its key.'
    }
    const selectors = states.flatMap(({ state }) => checksOfState[state] ?? [])
    if (selectors.length === 0) return undefined
    checks ??= ifAllowed(currentChecks(scope, cluster))
    const isBlind = (check: Check) => check.state === 'unknown' && selectors.some((selects) => selects(check))
    return (await checks)?.some(isBlind) ? 'A check is unknown, so this rule cannot see it fail.' : undefined
  }
}

async function currentChecks({ reader }: Scope, cluster: ClusterRow): Promise<Check[]> {
  const newest = cluster.epochs.at(-1)
  if (newest === undefined) return []
  const { epoch, storedRevision } = newest
  const range = { epoch, fromRevision: storedRevision, toRevision: storedRevision }
  const { found } = await discover(reader, cluster, profilesOf(cluster), range, (_, profile) => hasChecks(profile))
  const checks: Check[] = []
  for (const [id, application] of found) {
    // Further elections of an application have their own IDs, and no checks.
    if (id === application.root)
      checks.push(...(await checksAt({ reader, cluster, epoch }, application, storedRevision)))
  }
  return checks
}
