import { canQuoteValues, quotesOfAlert } from '../query/redaction/alertQuotes'
import type { Masker } from '../query/redaction/masker'
import { type AlertNameMask, fieldsOfCopy, namesToRedact } from '../query/redaction/namesToRedact'
import { longestFirst, type Quote } from '../query/redaction/summariesToRedact'
import type { AcknowledgeableAlert, AlertTransitionRow, ClusterRef, Purger, StoreReader } from '../store'
import type { FieldReplacement, NotifiedCopy, PurgeOptions } from '../store/interfaces/purge'

interface AlertPurge extends Pick<PurgeOptions, 'apply' | 'signal'> {
  /** Also remove the details of texts whose source was not found. */
  readonly purgesUnchecked?: boolean
}

/** The texts that a purge keeps although they can quote a redacted value. */
export interface UncheckedTexts {
  readonly cluster: string
  /** The alert rule that wrote them, or null for the summaries of changes. */
  readonly rule: string | null
  readonly count: number
}

interface PurgedAlerts {
  /** The number of affected texts. An alert's quotes of its newest key count as one, and so do those of its leaders. */
  readonly count: number
  readonly unchecked: readonly UncheckedTexts[]
  /** The number of alerts that keep a redacted name, because it identifies them until their end has been sent. */
  readonly namedCount: number
}

const transitionPage = { limit: 500, beforeSeq: null }

export async function purgeAlerts(
  reader: StoreReader,
  purger: Purger,
  cluster: ClusterRef,
  masker: Masker,
  { apply, signal, purgesUnchecked }: AlertPurge,
): Promise<PurgedAlerts> {
  let count = 0
  let namedCount = 0
  const uncheckedByRule = new Map<string, number>()
  const isPurged = ({ isUnchecked }: Quote) => purgesUnchecked || !isUnchecked
  const filter = { clusterId: cluster.id }
  for (let page = await reader.alerts(filter, { limit: 500, after: null }); page.length > 0; ) {
    for (const alert of page) {
      signal.throwIfAborted()
      if (!canQuoteValues(alert) && alert.namedObject === undefined) continue
      const transitions = await reader.alertHistory({ alertId: alert.id }, transitionPage)
      const copies = await purger.notifiedCopies(alert.id)
      const { ofNewestKey, ofOtherKeys, errors, leaders } = await quotesOfAlert(
        reader,
        masker,
        alert,
        transitions,
        copies,
      )
      const { summary, gains } = alert.newestChange ?? {}
      const countOf = (isSelected: (quote: Quote) => boolean) =>
        distinct([...ofOtherKeys, ...errors].filter(isSelected)).length +
        Number(leaders.some(isSelected)) +
        Number(ofNewestKey.filter(isSelected).some(({ before }) => before === summary || before === gains))
      count += countOf(isPurged)
      const keptCount = countOf((quote) => !isPurged(quote))
      if (keptCount > 0) uncheckedByRule.set(alert.rule, (uncheckedByRule.get(alert.rule) ?? 0) + keptCount)
      const names = await namesToRedact(masker, alert, { transitions, copies })
      const hasNames = names !== null && fieldsToRename(names, alert, transitions, copies).length > 0
      const keepsName = hasNames && names.isIdentity && (await purger.isAlertInUse(alert.id))
      if (keepsName) namedCount++
      else if (hasNames) count++
      if (!apply) continue
      // Earlier texts are compared with the alert's own, so they go first in case the purge is interrupted.
      const quotes = [ofOtherKeys, ofNewestKey, errors].flatMap((group) => distinct(group.filter(isPurged)))
      for (const quote of [...quotes, ...leaders.filter(isPurged)]) await purger.replaceInAlert(alert.id, quote)
      if (hasNames && !keepsName) await purgeNames(reader, purger, alert.id, names)
    }
    page = await reader.alerts(filter, { limit: 500, after: page.at(-1) ?? null })
  }
  const unchecked = [...uncheckedByRule].map(([rule, count]) => ({ cluster: cluster.name, rule, count }))
  return { count, unchecked, namedCount }
}

/** Reads the texts again, because the replacement of their quotes has changed them. */
async function purgeNames(reader: StoreReader, purger: Purger, alertId: string, names: AlertNameMask): Promise<void> {
  const alert = await reader.alert(alertId)
  if (alert === null) return
  const transitions = await reader.alertHistory({ alertId }, transitionPage)
  const fields = fieldsToRename(names, alert, transitions, await purger.notifiedCopies(alertId))
  await purger.replaceAlertFields(alert.cluster, alertId, fields)
}

function fieldsToRename(
  names: AlertNameMask,
  { summary, labels, annotations, namedObject }: AcknowledgeableAlert,
  transitions: readonly AlertTransitionRow[],
  copies: readonly NotifiedCopy[],
): FieldReplacement[] {
  const own = [{ summary }, { name: namedObject?.name ?? '' }, labels, annotations]
  const earlier = transitions.map((transition) => ({ summary: transition.summary }))
  const fields = [...[...own, ...earlier].flatMap((texts) => Object.entries(texts)), ...copies.flatMap(fieldsOfCopy)]
  return [...new Map(fields.map((entry) => [JSON.stringify(entry), entry])).values()]
    .map(([field, before]) => ({ field, before, after: names.text(field, before), isInGroupKey: names.isIdentity }))
    .filter(({ before, after }) => before !== after)
}

/** The first replacement of a text wins, as it does on read. */
const distinct = (quotes: readonly Quote[]): Quote[] =>
  longestFirst([...new Map(quotes.toReversed().map((quote) => [quote.before, quote])).values()])
