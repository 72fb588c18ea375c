'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { formatTimestamp, plural } from '@/app/_client/format'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError } from '@/app/_ui/FormParts'
import { SidePanel } from '@/app/_ui/SidePanel'
import { TextField } from '@/app/_ui/TextField'
import type { User } from '@/lib/contract'
import { withBasePath } from '@/lib/core/basePath'
import { GrantFields } from './GrantFields'
import { draftOfGrant, grantOfDraft, newGrant } from './grantDraft'
import { OneTimeSecret } from './OneTimeSecret'

interface UserFormProps {
  /** Null to create a user. */
  readonly user: User | null
  readonly nowMs: number
  readonly onClose: () => void
}

const fields = ['name', 'role', 'clusters', 'namespaces']

export function UserForm({ user, nowMs, onClose }: UserFormProps) {
  const client = useQueryClient()
  const [name, setName] = useState(user?.name ?? '')
  const [grant, setGrant] = useState(user === null ? newGrant : draftOfGrant(user))
  const [link, setLink] = useState<string | null>(null)
  const refresh = () => client.invalidateQueries({ queryKey: ['access'] })
  const body = () => ({ name, ...grantOfDraft(grant) })
  const save = useMutation({
    mutationFn: async () => {
      if (user !== null) return request('changeUser', { id: user.id, body: body() })
      const created = await request('createUser', { body: body() })
      setLink(created.link)
      return created.user
    },
    onSuccess: refresh,
  })
  const invite = useMutation({
    mutationFn: (id: string) => request('createUserLink', { id }),
    onSuccess: (response) => setLink(response.link),
  })
  const endSessions = useMutation({
    mutationFn: (id: string) => request('endUserSessions', { id }),
    onSuccess: refresh,
  })
  const remove = useMutation({
    mutationFn: (id: string) => request('deleteUser', { id }),
    onSuccess: async () => {
      await refresh()
      onClose()
    },
  })
  const errorOf = (field: string) => errorForField(save.error, field)
  const formError =
    [invite.error, endSessions.error, remove.error].find((error) => error !== null) ??
    (save.error !== null && !fields.some((field) => errorOf(field) !== null) ? save.error : null)
  // The form stays open after creation, because it shows the link for setting a password.
  const isCreated = user === null && save.isSuccess
  const isLocal = user === null || user.source === 'local'
  const submit = (event: FormEvent) => {
    event.preventDefault()
    save.mutate()
  }
  return (
    <SidePanel
      title={user === null ? 'New user' : user.name}
      label="User"
      onClose={onClose}
      foot={
        <div className="form-foot">
          {user !== null && (
            <Button tone="danger" disabled={remove.isPending} onClick={() => remove.mutate(user.id)}>
              Delete
            </Button>
          )}
          {isLocal && (
            <Button tone="ink" type="submit" form="user-form" disabled={save.isPending || isCreated}>
              {user === null ? 'Create' : 'Save'}
            </Button>
          )}
        </div>
      }
    >
      {link !== null && (
        <OneTimeSecret
          message={`Give ${name} this link to set a password. It works once, within three days.`}
          secret={new URL(withBasePath(link), window.location.href).href}
        />
      )}
      <form id="user-form" onSubmit={submit}>
        <fieldset className="form" disabled={!isLocal || isCreated}>
          <legend className="visually-hidden">The user</legend>
          {formError != null && <FieldError>{problemMessage(formError)}</FieldError>}
          {!isLocal && <p className="mid">The name and permissions come from the identity provider.</p>}
          <TextField
            label="Name"
            hint="or email address"
            error={errorOf('name')}
            autoCapitalize="none"
            spellCheck={false}
            value={name}
            onText={setName}
          />
          <GrantFields draft={grant} onChange={(part) => setGrant((old) => ({ ...old, ...part }))} errorOf={errorOf} />
        </fieldset>
      </form>
      {user !== null && (
        <section className="user-sessions" aria-label="Sessions">
          <p className="mid">
            {user.sessions.length === 0 ? 'No active sessions' : `Signed in ${plural(user.sessions.length, 'time')}`}
          </p>
          <ul>
            {user.sessions.map(({ since, usedAt, address, agent }) => (
              <li key={since} title={agent ?? undefined}>
                {address ?? 'unknown address'}, last {formatTimestamp(Date.parse(usedAt), nowMs)}
              </li>
            ))}
          </ul>
          <div className="form-row">
            {user.sessions.length > 0 && (
              <Button disabled={endSessions.isPending} onClick={() => endSessions.mutate(user.id)}>
                Sign out everywhere
              </Button>
            )}
            {isLocal && link === null && (
              <Button disabled={invite.isPending} onClick={() => invite.mutate(user.id)}>
                Create password reset link
              </Button>
            )}
          </div>
        </section>
      )}
    </SidePanel>
  )
}
