'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError } from '@/app/_ui/FormParts'
import { TextField } from '@/app/_ui/TextField'
import { withBasePath } from '@/lib/core/basePath'

export function ChangePasswordForm() {
  const [current, setCurrent] = useState('')
  const [password, setPassword] = useState('')
  const change = useMutation({
    mutationFn: () => request('changePassword', { body: { current, password } }),
    onSuccess: () => window.location.replace(withBasePath('/')),
  })
  const errorOf = (field: string) => errorForField(change.error, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    change.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <h1>Change your password</h1>
      <TextField
        label="Current password"
        error={errorOf('current')}
        type="password"
        autoComplete="current-password"
        required
        value={current}
        onText={setCurrent}
      />
      <TextField
        label="New password"
        hint="At least 12 characters"
        error={errorOf('password')}
        type="password"
        autoComplete="new-password"
        required
        value={password}
        onText={setPassword}
      />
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
