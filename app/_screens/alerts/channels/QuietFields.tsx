import { Button, IconButton } from '@/app/_ui/Button'
import { ToggleChip } from '@/app/_ui/Chip'
import { FieldError } from '@/app/_ui/FormParts'
import { newQuietHours, type QuietHours } from './channelDraft'

const days = ['Su', 'Mo', 'Tu', 'We', 'Th', 'Fr', 'Sa']
/** The day numbers in display order, Monday first. */
const week = [1, 2, 3, 4, 5, 6, 0]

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
          <div className="form-row">
            <input
              className="text-field"
              aria-label="Quiet from"
              aria-invalid={errorOf(`quietHours.${index}.from`) !== null}
              placeholder="HH:MM"
              value={one.from}
              onChange={(event) => set(index, { from: event.target.value })}
            />
            to
            <input
              className="text-field"
              aria-label="Quiet to"
              aria-invalid={errorOf(`quietHours.${index}.to`) !== null}
              placeholder="HH:MM"
              value={one.to}
              onChange={(event) => set(index, { to: event.target.value })}
            />
            <input
              className="text-field"
              aria-label="Time zone"
              aria-invalid={errorOf(`quietHours.${index}.timeZone`) !== null}
              value={one.timeZone}
              onChange={(event) => set(index, { timeZone: event.target.value })}
            />
            <IconButton
              icon="x"
              label={`Remove the quiet hours from ${one.from}`}
              onClick={() => onChange(hours.filter((_one, at) => at !== index))}
            />
          </div>
          <div className="form-days">
            {week.map((day) => (
              <ToggleChip
                key={day}
                on={one.days.includes(day)}
                onChange={(on) =>
                  set(index, { days: on ? [...one.days, day] : one.days.filter((other) => other !== day) })
                }
              >
                {days[day]}
              </ToggleChip>
            ))}
          </div>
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
