'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '../_client/api'
import { problemMessage } from '../_client/apiProblem'
import { Button } from '../_ui/Button'
import { errorForField, FieldError } from '../_ui/FormParts'
import { TextField } from '../_ui/TextField'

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
  const errorOf = (field: string) => errorForField(set.error, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    set.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <h1>{linkUser === null ? 'Become the first admin' : 'Set your password'}</h1>
      <TextField
        label="Name"
        error={errorOf('name')}
        autoComplete="username"
        autoCapitalize="none"
        spellCheck={false}
        required
        readOnly={linkUser !== null}
        value={name}
        onText={setName}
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
      {set.isError && errorOf('name') === null && errorOf('password') === null && (
        <FieldError>{problemMessage(set.error)}</FieldError>
      )}
      <Button tone="ink" type="submit" disabled={set.isPending || set.isSuccess}>
        Sign in
      </Button>
    </form>
  )
}
