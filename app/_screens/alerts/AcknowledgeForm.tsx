'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { useSession } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import type { Alert } from '@/lib/contract'

/** Acknowledging an alert stops repeat notifications and shows other users that it is being handled. */
export function AcknowledgeForm({ alerts, onDone }: { alerts: readonly Alert[]; onDone: () => void }) {
  const client = useQueryClient()
  const isSignedIn = useSession().data?.user?.name != null
  const [by, setBy] = useState('')
  const [note, setNote] = useState('')
  const save = useMutation({
    async mutationFn() {
      const body = { note, ...(by.trim() === '' ? {} : { by: by.trim() }) }
      try {
        for (const { id } of alerts) await request('acknowledgeAlert', { id, body })
      } finally {
        // Refetch even after a failure, so that the list shows which alerts are still unacknowledged.
        await client.invalidateQueries({ queryKey: ['alerts'] })
      }
    },
    onSuccess: onDone,
  })
  const submit = (event: FormEvent) => {
    event.preventDefault()
    save.mutate()
  }
  return (
    <form className="alert-note" onSubmit={submit}>
      {!isSignedIn && (
        <label className="field">
          <span className="visually-hidden">Your name</span>
          <input placeholder="Your name" maxLength={120} value={by} onChange={(event) => setBy(event.target.value)} />
        </label>
      )}
      <label className="field alert-note-text">
        <span className="visually-hidden">Note</span>
        <input placeholder="Note" maxLength={2000} value={note} onChange={(event) => setNote(event.target.value)} />
      </label>
      <Button type="submit" disabled={save.isPending}>
        Acknowledge
      </Button>
      {save.isError && (
        <p className="form-error" role="alert">
          {problemMessage(save.error)}
        </p>
      )}
    </form>
  )
}
