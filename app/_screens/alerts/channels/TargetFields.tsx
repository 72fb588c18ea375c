import { FormField, FormGroup } from '@/app/_ui/FormParts'
import { MoreFields } from '@/app/_ui/form/MoreFields'
import { Select } from '@/app/_ui/Select'
import { TextField } from '@/app/_ui/TextField'
import type { ChannelField } from '@/lib/contract'
import { channelKindNames, fieldsOf } from '@/lib/contract/plain'
import { type ChannelDraft, channelKindLabel, multilineExamples } from './channelDraft'

const encryptions = [
  { value: 'starttls', label: 'STARTTLS' },
  { value: 'implicit', label: 'Implicit TLS' },
  { value: 'none', label: 'none' },
] as const

export interface TargetFieldsProps {
  readonly draft: ChannelDraft
  readonly change: (part: Partial<ChannelDraft>) => void
  /** The names of the secrets that are already stored. Their fields may be left empty. */
  readonly stored: readonly string[]
  readonly errorOf: (field: string) => string | null
}

/** Edits a channel's destination. The fields depend on the channel kind. */
export function TargetFields({ draft, change, stored, errorOf }: TargetFieldsProps) {
  const { kind, target } = draft
  // A mail server nearly always needs its optional fields.
  const optional = fieldsOf(kind).filter((field) => field.optional && kind !== 'email')
  const needsAttention = ({ name }: ChannelField) => stored.includes(name) || errorOf(`target.${name}`) !== null
  const inputOf = (field: ChannelField) => (
    <TargetField
      key={`${kind} ${field.name}`}
      field={field}
      value={target[field.name] ?? ''}
      isStored={stored.includes(field.name) && !(field.type === 'headers' && draft.removesHeaders)}
      error={errorOf(`target.${field.name}`)}
      onChange={(text) => change({ target: { ...target, [field.name]: text } })}
    />
  )
  return (
    <>
      <FormGroup label="Kind" error={errorOf('target.kind')}>
        <Select
          label="Channel type"
          value={kind}
          options={channelKindNames.map((value) => ({ value, label: channelKindLabel(value) }))}
          onChange={(next) => change({ kind: next })}
        />
      </FormGroup>
      {fieldsOf(kind)
        .filter((field) => !optional.includes(field))
        .map(inputOf)}
      {optional.length > 0 && (
        <MoreFields
          title={`More settings for ${channelKindLabel(kind)}`}
          needsAttention={optional.some(needsAttention)}
        >
          {optional.map(inputOf)}
          {stored.includes('headers') && (
            <label className="form-check">
              <input
                type="checkbox"
                checked={draft.removesHeaders}
                onChange={(event) => change({ removesHeaders: event.target.checked })}
              />
              Remove the stored headers
            </label>
          )}
        </MoreFields>
      )}
    </>
  )
}

interface TargetFieldProps {
  readonly field: ChannelField
  readonly value: string
  readonly isStored: boolean
  readonly error: string | null
  readonly onChange: (text: string) => void
}

function TargetField({ field, value, isStored, error, onChange }: TargetFieldProps) {
  const { label, hint, type, optional, secret } = field
  const storedNote = isStored ? 'Stored. Enter a new value to change it.' : undefined
  const example = multilineExamples[type]
  if (example !== undefined) {
    return (
      <FormField label={`${label}, optional`} hint={hint} error={error}>
        <textarea
          className="text-field"
          rows={2}
          spellCheck={false}
          aria-invalid={error !== null}
          autoComplete="off"
          placeholder={storedNote ?? example}
          value={value}
          onChange={(event) => onChange(event.target.value)}
        />
      </FormField>
    )
  }
  if (type === 'encryption') {
    return (
      <FormGroup label={label} error={error}>
        <Select
          label="Connection security"
          value={encryptions.find((one) => one.value === value)?.value ?? 'starttls'}
          options={encryptions}
          onChange={onChange}
        />
      </FormGroup>
    )
  }
  return (
    <TextField
      label={optional ? `${label}, optional` : label}
      hint={hint}
      error={error}
      type={secret === undefined ? 'text' : 'password'}
      autoComplete="off"
      spellCheck={false}
      placeholder={storedNote}
      value={value}
      onText={onChange}
    />
  )
}
