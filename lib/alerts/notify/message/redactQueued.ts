import { isAboutObject } from '../../../contract'
import { mapInBatches } from '../../../query/common/mapInBatches'
import { canQuoteValues, quotesOfAlert } from '../../../query/redaction/alertQuotes'
import type { CurrentMaskers } from '../../../query/redaction/currentMaskers'
import type { Masker } from '../../../query/redaction/masker'
import { longestFirst, withReplaced } from '../../../query/redaction/summariesToRedact'
import type { StoreReader } from '../../../store'
import type { Notification, NotifiedAlert } from '../notification'
import { withoutDetails, withTexts } from './withholdValues'

/** Applies the current redaction rules to a message before it is sent, because its texts can be older (ADR 0003). */
export type RedactQueued = (queued: Notification, createdMs: number) => Promise<Notification>

/** `reader` must return the values as stored. The rules have not changed since `rulesLoadedMs`. */
export function queuedRedactor(
  reader: StoreReader,
  { maskerOf }: CurrentMaskers,
  rulesLoadedMs: () => number,
): RedactQueued {
  async function redactAlert(masker: Masker, copy: NotifiedAlert, withholdsValues: boolean): Promise<NotifiedAlert> {
    const alert = await reader.alert(copy.id)
    if (alert === null) return copy.quotedSummary || copy.quotedError ? withoutDetails(copy) : copy
    if (!canQuoteValues(alert)) return copy
    const found = await quotesOfAlert(reader, masker, alert, [], [{ ...copy, withholdsValues }])
    const quotes = [...longestFirst([...found.ofOtherKeys, ...found.ofNewestKey]), ...found.errors, ...found.leaders]
    const mask = (text: string) => quotes.reduce(withReplaced, text)
    const { brief, quotedSummary, quotedError } = copy
    return {
      ...withTexts(copy, mask),
      // A user's own description is a part of the impact.
      ...(brief?.impact && { brief: { ...brief, impact: mask(brief.impact) } }),
      // A channel that has turned `quoteValues` off looks for these in the texts, to withhold them.
      ...(quotedSummary && { quotedSummary: mask(quotedSummary) }),
      ...(quotedError && { quotedError: { ...quotedError, message: mask(quotedError.message) } }),
    }
  }

  return async (queued, createdMs) => {
    const cluster = await reader.cluster(queued.alerts[0]?.cluster ?? '')
    const masker = cluster && (await maskerOf(cluster))
    if (!masker?.hasOwnRules) return queued
    const { withholdsValues = false } = queued
    // An explanation does not identify the changes and errors that it quotes, so it cannot be checked.
    const hasOldExplanations = !withholdsValues && createdMs <= rulesLoadedMs()
    const alerts = await mapInBatches(queued.alerts, async (copy) => ({
      ...(await redactAlert(masker, copy, withholdsValues)),
      ...(hasOldExplanations && isAboutObject(copy) && { surroundings: undefined, brief: undefined }),
    }))
    return { ...queued, alerts }
  }
}
