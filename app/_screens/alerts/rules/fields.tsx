import { useId } from 'react'
import type { AlertRuleInput } from '@/lib/contract'

/** The props that all sections of the rule form share. */
export interface FieldProps {
  readonly draft: AlertRuleInput
  readonly change: (part: Partial<AlertRuleInput>) => void
  readonly readOnly: boolean
  /** Returns the server's validation error for a field such as `thresholds.0.value`, or null. */
  readonly errorOf: (field: string) => string | null
}

interface InlineTextProps {
  readonly label: string
  readonly value: string
  readonly onChange: (text: string) => void
  readonly placeholder?: string | undefined
  readonly widthCh?: number | undefined
  readonly invalid?: boolean | undefined
  readonly suggestions?: readonly string[] | undefined
}

/** A short text input that is placed inside a sentence. */
export function InlineText({ label, value, onChange, placeholder, widthCh, invalid, suggestions }: InlineTextProps) {
  const list = useId()
  return (
    <span className="field inline-field" data-wrong={invalid}>
      <input
        aria-label={label}
        aria-invalid={invalid}
        title={value === '' ? label : value}
        placeholder={placeholder}
        value={value}
        style={widthCh === undefined ? undefined : { width: `${widthCh}ch` }}
        list={suggestions === undefined ? undefined : list}
        onChange={(event) => onChange(event.target.value)}
      />
      {suggestions !== undefined && (
        <datalist id={list}>
          {suggestions.map((one) => (
            <option key={one} value={one} />
          ))}
        </datalist>
      )}
    </span>
  )
}
