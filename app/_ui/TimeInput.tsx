'use client'

import { formatClockShort, formatOffset, occurrencesOf } from '../_client/format'
import { editTimeField, isSkipped, type TimeField } from '../_client/timeField'
import { Segmented } from './Segmented'

interface TimeInputProps {
  readonly label: string
  readonly value: TimeField
  readonly onChange: (value: TimeField) => void
  readonly isInvalid?: boolean
  readonly isRequired?: boolean
  readonly hasSeconds?: boolean
}

/** A date and time in the chosen zone. For a time that occurs twice, it offers both offsets. */
export function TimeInput({
  label,
  value,
  onChange,
  isInvalid = false,
  isRequired = false,
  hasSeconds = true,
}: TimeInputProps) {
  const occurrences = occurrencesOf(value.ms)
  return (
    <div className="time-input">
      <input
        type="datetime-local"
        step={hasSeconds ? 1 : 60}
        // Without a limit, Chromium reserves room for a year of six digits.
        max="9999-12-31T23:59:59"
        required={isRequired}
        aria-label={label}
        aria-invalid={isInvalid}
        value={value.text}
        onChange={(event) => onChange(editTimeField(value, event.target.value))}
      />
      {occurrences.length > 1 && (
        <div>
          <small>Occurs twice</small>
          <Segmented
            label={`${label}: offset`}
            value={String(value.ms)}
            options={occurrences.map((ms) => ({ value: String(ms), label: formatOffset(ms) }))}
            onChange={(ms) => onChange({ ...value, ms: Number(ms) })}
          />
        </div>
      )}
      {isSkipped(value) && <small>Clocks skip this time, so it is read as {formatClockShort(value.ms)}.</small>}
    </div>
  )
}
