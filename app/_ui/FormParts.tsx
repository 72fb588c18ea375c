import type { ReactNode } from 'react'
import { ApiProblem } from '../_client/apiProblem'

export interface FormFieldProps {
  readonly label: string
  readonly hint?: string | undefined
  readonly error?: string | null | undefined
  readonly children: ReactNode
}

export function FormField({ label, hint, error = null, children }: FormFieldProps) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
    <label className="labelled">
      <span>{label}</span>
      {children}
      {error !== null ? <FieldError>{error}</FieldError> : hint !== undefined && <small>{hint}</small>}
    </label>
  )
}

/** Several controls with one label. */
export function FormGroup({ label, hint, error = null, children }: FormFieldProps) {
  return (
    <fieldset className="form-group">
      <legend className="form-legend">{label}</legend>
      {children}
      {error !== null ? <FieldError>{error}</FieldError> : hint !== undefined && <small className="dim">{hint}</small>}
    </fieldset>
  )
}

export function FieldError({ children }: { children: ReactNode }) {
  return (
    <span className="form-wrong" role="alert">
      {children}
    </span>
  )
}

/** Returns the server's error message if it concerns this field or one of its subfields. */
export function errorForField(error: unknown, field: string): string | null {
  if (!(error instanceof ApiProblem)) return null
  const { parameter, detail } = error
  if (parameter !== field && parameter?.startsWith(`${field}.`) !== true) return null
  // Remove the field's name from the start of the message, because the message is shown next to that field.
  const prefix = [' is invalid: ', ': ', ' '].map((end) => parameter + end).find((name) => detail.startsWith(name))
  if (prefix === undefined) return detail
  const message = detail.slice(prefix.length)
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}`
}
