import type { AlertRuleInput } from '../../contract'
import { liveKeysUnder } from '../../query/applications/applicationKeys'
import { checksAt, hasChecks } from '../../query/applications/checks'
import { discover } from '../../query/applications/discover'
import { profilesOf } from '../../query/applications/profilesOf'
import { spansWithin } from '../../query/applications/spans'
import type { Scope } from '../../query/common/scope'
import type { ClusterRow } from '../../store'
import { checksOfState } from '../evaluation/states/checkResults'
import type { EndVerdict } from '../rules/endReasons'
import { expressionOf } from '../rules/expressionOf'
import type { EndingAlert } from './lostKeys'

/** An alert on an application's checks also ends if one becomes unknown. Only checks that pass show a recovery. */
export async function lostChecksOf(
  { reader, nowMs }: Scope,
  row: ClusterRow,
  { labels: { root } }: EndingAlert,
  { measure, comparison }: AlertRuleInput,
): Promise<EndVerdict> {
  const expression = expressionOf(measure)
  const isCounted = expression.op === 'state' ? checksOfState[expression.state] : undefined
  if (isCounted === undefined || root === undefined) return null
  const newest = (await spansWithin(reader, row, { fromMs: nowMs, toMs: nowMs }, nowMs)).at(-1)
  if (newest === undefined) return 'end-unseen'

  const { source } = newest
  const { toRevision } = newest.span
  const range = { epoch: source.epoch, fromRevision: toRevision, toRevision }
  const { found } = await discover(reader, row, profilesOf(row), range, (_, profile) => hasChecks(profile))
  const application = found.get(root)
  const checks = application === undefined ? [] : (await checksAt(source, application, toRevision)).filter(isCounted)
  if (checks.some(({ state }) => state === 'unmet')) {
    // With an upper limit, the alert ends because the duration has grown.
    return ['>', '>=', 'any'].includes(comparison) ? 'undecided' : null
  }
  if (checks.length > 0 && checks.every(({ state }) => state !== 'unknown')) return null
  return (await liveKeysUnder(source, root, toRevision)).length === 0 ? 'subject-gone' : 'data-missing'
}
