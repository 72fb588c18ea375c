import { IconButton } from '@/app/_ui/Button'
import { ToggleChip } from '@/app/_ui/Chip'
import type { WeeklyPeriod } from '@/lib/contract'

const days = ['Su', 'Mo', 'Tu', 'We', 'Th', 'Fr', 'Sa']
/** The day numbers in display order, Monday first. */
const week = [1, 2, 3, 4, 5, 6, 0]

/** Formats a period, such as "Sa, Su 22:00–02:00 Europe/Berlin". */
export function periodText(period: WeeklyPeriod): string {
  const names = week.filter((day) => period.days.includes(day)).map((day) => days[day])
  return `${names.join(', ') || 'Daily'} ${period.from}–${period.to} ${period.timeZone}`
}

interface WeeklyPeriodFieldsProps {
  readonly label: 'Quiet' | 'Silent'
  readonly period: WeeklyPeriod
  readonly isInvalid: (field: keyof WeeklyPeriod) => boolean
  readonly onChange: (part: Partial<WeeklyPeriod>) => void
  readonly onRemove: () => void
}

/** Edits one period of quiet hours or of a weekly silence. */
export function WeeklyPeriodFields({ label, period, isInvalid, onChange, onRemove }: WeeklyPeriodFieldsProps) {
  return (
    <>
      <div className="form-row">
        <input
          className="text-field"
          aria-label={`${label} from`}
          aria-invalid={isInvalid('from')}
          placeholder="HH:MM"
          value={period.from}
          onChange={(event) => onChange({ from: event.target.value })}
        />
        to
        <input
          className="text-field"
          aria-label={`${label} to`}
          aria-invalid={isInvalid('to')}
          placeholder="HH:MM"
          value={period.to}
          onChange={(event) => onChange({ to: event.target.value })}
        />
        <input
          className="text-field"
          aria-label="Time zone"
          aria-invalid={isInvalid('timeZone')}
          value={period.timeZone}
          onChange={(event) => onChange({ timeZone: event.target.value })}
        />
        <IconButton icon="x" label={`Remove the ${label.toLowerCase()} hours from ${period.from}`} onClick={onRemove} />
      </div>
      <div className="form-days">
        {week.map((day) => (
          <ToggleChip
            key={day}
            on={period.days.includes(day)}
            onChange={(on) =>
              onChange({ days: on ? [...period.days, day] : period.days.filter((other) => other !== day) })
            }
          >
            {days[day]}
          </ToggleChip>
        ))}
      </div>
    </>
  )
}
