import { type AnswerOf, isNotice, type ResponseOf } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { countedAlerts, unsuppressed } from '../../format/severity'
import type { Scope } from '../../history/common/scope'
import { alerts } from './alerts'

type Alerts = AnswerOf<'alerts'>['items']

const pageSize = 1_000

async function allAlerts({ reader, nowMs, version }: Scope, state: 'pending' | 'firing'): Promise<Alerts> {
  const found: Alerts = []
  const unquoted: Scope['reader']['alerts'] = (filter, page) => reader.alerts(filter, { ...page, withoutQuotes: true })
  const scope = { reader: Object.assign(Object.create(reader), { alerts: unquoted }), nowMs, version }
  for (let cursor: string | undefined; ;) {
    // Without the channels in its scope, the list does not work out why each alert is unsent.
    const page = await alerts(scope, { state, limit: pageSize, cursor })
    found.push(...page.items)
    if (page.nextCursor === null) return found
    cursor = page.nextCursor
  }
}

/** Counts the alerts that are neither silenced nor inhibited, by cluster, state, rule and severity. */
export async function alertCounts(scope: Scope): Promise<ResponseOf<'alertCounts'>> {
  const [firing, pending] = await Promise.all([allAlerts(scope, 'firing'), allAlerts(scope, 'pending')])
  const countsOf = (state: 'pending' | 'firing', counted: readonly Alerts[number][]) =>
    [
      ...groupBy(counted, (one) => JSON.stringify([one.cluster, one.rule, one.severity, isNotice(one)])).values(),
    ].flatMap(([first, ...others]) => {
      if (first === undefined) return []
      const { cluster, rule, severity } = first
      return {
        cluster,
        state,
        rule,
        severity,
        count: others.length + 1,
        ...(isNotice(first) && { isNotice: true as const }),
      }
    })
  return { items: [...countsOf('firing', countedAlerts(firing)), ...countsOf('pending', unsuppressed(pending))] }
}
