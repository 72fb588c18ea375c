import { dateTimeField, occurrencesOf, readDateTimeField, zoneOffsetMs } from './format'

/** The state of a `TimeInput`. It keeps the instant, because the text has no offset and no milliseconds. */
export interface TimeField {
  readonly text: string
  /** NaN while the text is not a time. */
  readonly ms: number
}

export const emptyTimeField: TimeField = { text: '', ms: Number.NaN }

export const timeFieldOf = (ms: number): TimeField => ({ text: dateTimeField(ms), ms })

/** A time that occurs twice keeps the field's offset, so that editing its minutes does not move it by an hour. */
export function editTimeField(before: TimeField, text: string): TimeField {
  const ms = readDateTimeField(text)
  return { text, ms: occurrencesOf(ms).find((one) => zoneOffsetMs(one) === zoneOffsetMs(before.ms)) ?? ms }
}

/** Whether the text names a time that clocks skip when daylight saving time begins. */
export const isSkipped = ({ text, ms }: TimeField): boolean => ms + zoneOffsetMs(ms) - Date.parse(`${text}Z`) >= 60_000
