import type { AcknowledgeableAlert } from '../../store'
import type { QuotedError } from '../../store/interfaces/alerts'
import type { Masker } from './masker'
import type { Quote } from './summariesToRedact'

/** The summaries of an alert's transitions and the errors in its notifications. The alert has only its last error. */
export interface EarlierTexts {
  readonly summaries?: readonly string[]
  readonly errors?: readonly QuotedError[]
}

/** Returns the errors that an alert has quoted and that the current rules redact, longest first. */
export async function errorsToRedact(
  masker: Masker,
  alert: AcknowledgeableAlert,
  { summaries = [], errors = [] }: EarlierTexts,
): Promise<Quote[]> {
  const { quotedError, summary } = alert
  if (quotedError === undefined) return []
  const quotes = new Map<string, string>()
  for (const error of [...errors, quotedError]) quotes.set(error.message, await masker.maskError(alert, error))
  if (summary.includes(quotedError.message)) {
    // It is unknown which part of an earlier summary is the error, so the last summary takes its place.
    const safeMessage = summary.split(quotedError.message).join(quotes.get(quotedError.message))
    const others = summaries.filter((text) => !summary.includes(text))
    for (const message of others) quotes.set(message, await masker.maskError(alert, { message, safeMessage }))
  }
  return [...quotes]
    .flatMap(([before, after]) => (before === after ? [] : [{ before, after }]))
    .sort((a, b) => b.before.length - a.before.length)
}
