'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '../_client/api'
import { problemMessage } from '../_client/apiProblem'
import { Button } from '../_ui/Button'
import { FieldError } from '../_ui/FormParts'
import { TextField } from '../_ui/TextField'

interface PasswordFormProps {
  /** True if there is no identity provider, which makes this form's button the primary one. */
  readonly isPrimary: boolean
  readonly onDone: () => void
}

export function PasswordForm({ isPrimary, onDone }: PasswordFormProps) {
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const signIn = useMutation({ mutationFn: () => request('signIn', { body: { name, password } }), onSuccess: onDone })
  const submit = (event: FormEvent) => {
    event.preventDefault()
    signIn.mutate()
  }
  return (
    <form className="form" onSubmit={submit}>
      <TextField
        label="Name"
        autoComplete="username"
        autoCapitalize="none"
        spellCheck={false}
        required
        value={name}
        onText={setName}
      />
      <TextField
        label="Password"
        type="password"
        autoComplete="current-password"
        required
        value={password}
        onText={setPassword}
      />
      {signIn.isError && <FieldError>{problemMessage(signIn.error)}</FieldError>}
      <Button tone={isPrimary ? 'ink' : 'plain'} type="submit" disabled={signIn.isPending || signIn.isSuccess}>
        {isPrimary ? 'Sign in' : 'Sign in with a password'}
      </Button>
    </form>
  )
}
