'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '../_client/api'
import { ApiProblem, problemMessage } from '../_client/apiProblem'
import { Button } from '../_ui/Button'
import { errorForField, FieldError, FormField } from '../_ui/FormParts'

interface LinkFormProps {
  readonly link: string
  /** The user that the link is for. Null means the first admin, who chooses a name. */
  readonly name: string | null
  readonly onDone: () => void
}

/** Sets a password with a single-use link. */
export function LinkForm({ link, name: linkUser, onDone }: LinkFormProps) {
  const [name, setName] = useState(linkUser ?? '')
  const [password, setPassword] = useState('')
  const set = useMutation({
    mutationFn: () => request('signInWithLink', { body: { link, password, ...(linkUser === null ? { name } : {}) } }),
    onSuccess: onDone,
  })
  const problem = set.error instanceof ApiProblem ? set.error : null
  const errorOf = (field: string) => errorForField(problem, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    set.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <h1>{linkUser === null ? 'Become the first admin' : 'Set your password'}</h1>
      <FormField label="Name" error={errorOf('name')}>
        <input
          className="text-field"
          autoComplete="username"
          autoCapitalize="none"
          spellCheck={false}
          required
          readOnly={linkUser !== null}
          aria-invalid={errorOf('name') !== null}
          value={name}
          onChange={(event) => setName(event.target.value)}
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
      {set.isError && errorOf('name') === null && errorOf('password') === null && (
        <FieldError>{problemMessage(set.error)}</FieldError>
      )}
      <Button tone="ink" type="submit" disabled={set.isPending || set.isSuccess}>
        Sign in
      </Button>
    </form>
  )
}
