import type { ComponentProps } from 'react'
import { FormField, type FormFieldProps } from './FormParts'

type TextFieldProps = Omit<FormFieldProps, 'children'> & Omit<ComponentProps<'input'>, 'onChange'>

export function TextField({ label, hint, error, onText, ...input }: TextFieldProps & { onText(text: string): void }) {
  const invalid = error === undefined ? undefined : error !== null
  return (
    <FormField label={label} hint={hint} error={error}>
      <input
        className="text-field"
        aria-invalid={invalid}
        {...input}
        onChange={(event) => onText(event.target.value)}
      />
    </FormField>
  )
}
