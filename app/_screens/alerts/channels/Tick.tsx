import type { ChannelLimits } from './channelLimits'

interface TickProps {
  readonly label: string
  readonly note?: string | undefined
  readonly isSelected: boolean
  readonly limits: ChannelLimits | undefined
  /** Absent if the choice cannot be changed. */
  readonly onChange?: ((isSelected: boolean) => void) | undefined
}

/** Shows whether a channel receives a rule. It is never ticked if the channel's other filters exclude the rule. */
export function Tick({ label, note, isSelected, limits, onChange }: TickProps) {
  const { excludesAll = false, text = '' } = limits ?? {}
  const notes = [note, excludesAll ? `the channel takes ${text}` : text].filter(Boolean)
  return (
    <label className="form-check tick">
      <input
        type="checkbox"
        checked={isSelected && !excludesAll}
        disabled={excludesAll || onChange === undefined}
        onChange={(event) => onChange?.(event.target.checked)}
      />
      <span>
        <bdi>{label}</bdi> {notes.length > 0 && <small className="dim">{notes.join(', ')}</small>}
      </span>
    </label>
  )
}
