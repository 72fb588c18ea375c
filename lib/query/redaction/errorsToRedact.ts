import type { AcknowledgeableAlert } from '../../store'
import type { QuotedError } from '../../store/interfaces/alerts'
import type { Masker } from './masker'
import { redactedMessage } from './messageMasker'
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
    // It is unknown which part of an earlier summary is the error. Only the words that precede the last one are kept.
    const lead = summary.slice(0, summary.indexOf(quotedError.message))
    for (const message of summaries.filter((text) => !summary.includes(text))) {
      const safeMessage = `${message.startsWith(lead) ? lead : ''}${redactedMessage}`
      quotes.set(message, await masker.maskError(alert, { message, safeMessage }))
    }
  }
  return [...quotes]
    .flatMap(([before, after]) => (before === after ? [] : [{ before, after }]))
    .sort((a, b) => b.before.length - a.before.length)
}
