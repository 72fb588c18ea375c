'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem, problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError, FormField } from '@/app/_ui/FormParts'
import { withBasePath } from '@/lib/core/basePath'

export function ChangePasswordForm() {
  const [current, setCurrent] = useState('')
  const [password, setPassword] = useState('')
  const change = useMutation({
    mutationFn: () => request('changePassword', { body: { current, password } }),
    onSuccess: () => window.location.replace(withBasePath('/')),
  })
  const problem = change.error instanceof ApiProblem ? change.error : null
  const errorOf = (field: string) => errorForField(problem, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    change.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <h1>Change your password</h1>
      <FormField label="Current password" error={errorOf('current')}>
        <input
          className="text-field"
          type="password"
          autoComplete="current-password"
          required
          aria-invalid={errorOf('current') !== null}
          value={current}
          onChange={(event) => setCurrent(event.target.value)}
        />
      </FormField>
      <FormField label="New password" hint="At least 12 characters" error={errorOf('password')}>
        <input
          className="text-field"
          type="password"
          autoComplete="new-password"
          required
          aria-invalid={errorOf('password') !== null}
          value={password}
          onChange={(event) => setPassword(event.target.value)}
        />
      </FormField>
      {change.isError && errorOf('current') === null && errorOf('password') === null && (
        <FieldError>{problemMessage(change.error)}</FieldError>
      )}
      <Button tone="ink" type="submit" disabled={change.isPending || change.isSuccess}>
        Change password and end other sessions
      </Button>
      <a className="link" href={withBasePath('/')}>
        Back
      </a>
    </form>
  )
}
