import { Button } from '@/app/_ui/Button'
import { FieldError } from '@/app/_ui/FormParts'
import { WeeklyPeriodFields } from '../WeeklyPeriodFields'
import { newQuietHours, type QuietHours } from './channelDraft'

export interface QuietFieldsProps {
  readonly hours: readonly QuietHours[]
  readonly onChange: (hours: QuietHours[]) => void
  readonly errorOf: (field: string) => string | null
}

/** Edits a channel's quiet hours, during which its notifications are held back. */
export function QuietFields({ hours, onChange, errorOf }: QuietFieldsProps) {
  const set = (index: number, part: Partial<QuietHours>) =>
    onChange(hours.map((one, at) => (at === index ? { ...one, ...part } : one)))
  const browserTimeZone = typeof Intl === 'undefined' ? 'UTC' : Intl.DateTimeFormat().resolvedOptions().timeZone
  return (
    <div className="form-lines">
      {hours.map((one, index) => (
        <div className="form-group" key={index}>
          <WeeklyPeriodFields
            label="Quiet"
            period={one}
            isInvalid={(field) => errorOf(`quietHours.${index}.${field}`) !== null}
            onChange={(part) => set(index, part)}
            onRemove={() => onChange(hours.toSpliced(index, 1))}
          />
          <label className="form-check">
            <input
              type="checkbox"
              checked={one.exceptCritical}
              onChange={(event) => set(index, { exceptCritical: event.target.checked })}
            />
            still send critical alerts
          </label>
          {errorOf(`quietHours.${index}`) !== null && <FieldError>{errorOf(`quietHours.${index}`)}</FieldError>}
        </div>
      ))}
      <Button icon="plus" onClick={() => onChange([...hours, { ...newQuietHours, timeZone: browserTimeZone }])}>
        Add quiet hours
      </Button>
    </div>
  )
}
