import { AppError } from '../core/errors'
import { readRevision, readTime } from '../core/parse/readTime'

/**
 * Converts a time option to an API parameter. The CLI uses local time, but the API reads a time without a zone as UTC.
 * A time that depends on the zone is therefore sent as an ISO timestamp.
 */
export function parseTimeOption(
  text: string | undefined,
  option: 'at' | 'from' | 'to' | 'since',
  subject = `--${option}`,
): string | undefined {
  if (text === undefined) return undefined
  const context = { nowMs: Date.now(), isEnd: option === 'to' }
  const local = readTime(text, { ...context, zone: 'local' })
  const utc = readTime(text, { ...context, zone: 'utc' })
  if ('fault' in local) throw new AppError('BAD_REQUEST', `${subject} ${local.fault}.`, { subject })
  return 'value' in utc && utc.value === local.value ? text : new Date(local.value).toISOString()
}

export function parseRevisionOrTime(
  text: string | undefined,
  option: 'at' | 'from' | 'to' | 'since',
  subject?: string,
): string | undefined {
  return text === undefined ? undefined : (readRevision(text) ?? parseTimeOption(text, option, subject))
}

/** Revision numbers repeat after a restore. A time finds its epoch by itself. */
export const epochOption = {
  epoch: { value: 'N', help: 'the epoch that a revision refers to (default: the newest)' },
} as const
