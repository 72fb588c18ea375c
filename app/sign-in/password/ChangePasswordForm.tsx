'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { ApiProblem, problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { FormField, Wrong, wrongAt } from '@/app/_ui/FormParts'
import { withBasePath } from '@/lib/core/basePath'

export function ChangePasswordForm() {
  const [current, setCurrent] = useState('')
  const [password, setPassword] = useState('')
  const change = useMutation({
    mutationFn: () => request('changePassword', { body: { current, password } }),
    onSuccess: () => window.location.replace(withBasePath('/')),
  })
  const problem = change.error instanceof ApiProblem ? change.error : null
  const wrong = (field: string) => wrongAt(problem, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    change.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <h1>Change your password</h1>
      <FormField label="Current password" wrong={wrong('current')}>
        <input
          className="text-field"
          type="password"
          autoComplete="current-password"
          required
          aria-invalid={wrong('current') !== null}
          value={current}
          onChange={(event) => setCurrent(event.target.value)}
        />
      </FormField>
      <FormField label="New password" hint="At least 12 characters" wrong={wrong('password')}>
        <input
          className="text-field"
          type="password"
          autoComplete="new-password"
          required
          aria-invalid={wrong('password') !== null}
          value={password}
          onChange={(event) => setPassword(event.target.value)}
        />
      </FormField>
      {change.isError && wrong('current') === null && wrong('password') === null && (
        <Wrong>{problemMessage(change.error)}</Wrong>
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
