'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError } from '@/app/_ui/FormParts'
import { SidePanel } from '@/app/_ui/SidePanel'
import { TextField } from '@/app/_ui/TextField'
import { GrantFields } from './GrantFields'
import { grantOfDraft, newGrant } from './grantDraft'
import { OneTimeSecret } from './OneTimeSecret'

const fields = ['name', 'role', 'clusters', 'namespaces', 'expiresAt']

/** Creates a token. Tokens are immutable, so different permissions require a new token. */
export function TokenForm({ onClose }: { onClose: () => void }) {
  const client = useQueryClient()
  const [name, setName] = useState('')
  const [expiry, setExpiry] = useState('90d')
  const [grant, setGrant] = useState(newGrant)
  const create = useMutation({
    mutationFn: () => request('createToken', { body: { name, expiresAt: expiry, ...grantOfDraft(grant) } }),
    onSuccess: () => client.invalidateQueries({ queryKey: ['access'] }),
  })
  const errorOf = (field: string) => errorForField(create.error, field)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    create.mutate()
  }
  return (
    <SidePanel
      title="New token"
      label="Token"
      onClose={onClose}
      foot={
        <div className="form-foot">
          <Button tone="ink" type="submit" form="token-form" disabled={create.isPending || create.isSuccess}>
            Create
          </Button>
        </div>
      }
    >
      {create.data !== undefined && (
        <OneTimeSecret
          message="Copy it now: only its hash is kept. Scripts send it as Authorization: Bearer …"
          secret={create.data.token}
        />
      )}
      <form id="token-form" onSubmit={submit}>
        <fieldset className="form" disabled={create.isSuccess}>
          <legend className="visually-hidden">The token</legend>
          {create.isError && !fields.some((field) => errorOf(field) !== null) && (
            <FieldError>{problemMessage(create.error)}</FieldError>
          )}
          <TextField label="Description" error={errorOf('name')} maxLength={120} value={name} onText={setName} />
          <GrantFields
            draft={grant}
            onChange={(part) => setGrant((before) => ({ ...before, ...part }))}
            errorOf={errorOf}
            maySend
          />
          <TextField
            label="Expires"
            hint="such as 90d, a date, or never"
            error={errorOf('expiresAt')}
            value={expiry}
            onText={setExpiry}
          />
        </fieldset>
      </form>
    </SidePanel>
  )
}
