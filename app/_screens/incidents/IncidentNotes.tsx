'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { Time } from '@/app/_ui/Figures'
import { FieldError, FormField } from '@/app/_ui/FormParts'
import { Panel } from '@/app/_ui/Panel'
import { TextField } from '@/app/_ui/TextField'
import type { IncidentDetail, IncidentNote } from '@/lib/contract'
import { noteHeading } from '@/lib/format/incident'

interface Props {
  readonly cluster: string
  readonly incident: IncidentDetail
}

export function IncidentNotes({ cluster, incident }: Props) {
  const mayEdit = useDenialReason('addIncidentNote') === null
  const [form, setForm] = useState<Pick<IncidentNote, 'verdict'> | null>(null)
  if (!mayEdit && incident.notes.length === 0) return null
  return (
    <Panel title="Notes" note={incident.notes.length || 'confirm or correct the cause'} className="incident-cause">
      {incident.notes.map((note) => (
        <div key={note.at + note.text} className="text-sm">
          <span className="mid">
            <Time value={note.at} />
          </span>{' '}
          <b>{noteHeading(note)}</b>
          <p className="whitespace-pre-wrap">{note.text}</p>
        </div>
      ))}
      {form !== null && <NoteForm {...{ cluster, incident, ...form }} onDone={() => setForm(null)} />}
      {form === null && mayEdit && (
        <div className="flex flex-wrap gap-2">
          <Button onClick={() => setForm({ verdict: null })}>Add a note</Button>
          {incident.causes[0]?.kind !== 'unknown' && (
            <Button onClick={() => setForm({ verdict: 'confirmed' })}>Confirm the cause</Button>
          )}
          <Button onClick={() => setForm({ verdict: 'corrected' })}>Correct the cause</Button>
        </div>
      )}
    </Panel>
  )
}

function NoteForm({
  cluster,
  incident: { id, title },
  verdict,
  onDone,
}: Props & Pick<IncidentNote, 'verdict'> & { onDone(): void }) {
  const client = useQueryClient()
  const [text, setText] = useState('')
  const [cause, setCause] = useState(verdict === 'confirmed' ? title : '')
  const save = useMutation({
    mutationFn: () => request('addIncidentNote', { cluster, id, body: { text, ...(verdict && { verdict, cause }) } }),
    onSuccess: () => client.invalidateQueries({ queryKey: ['metrics', cluster] }).then(onDone),
  })
  return (
    <form
      className="grid gap-2"
      onSubmit={(event) => {
        event.preventDefault()
        save.mutate()
      }}
    >
      {verdict !== null && <TextField label="Cause" required value={cause} onText={setCause} />}
      <FormField label="Note" hint="Notes appear in the report and the operator log, and cannot be edited.">
        <textarea
          className="text-field"
          rows={3}
          required={verdict === null}
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
      </FormField>
      {save.isError && <FieldError>{problemMessage(save.error)}</FieldError>}
      <div className="flex gap-2">
        <Button type="submit" disabled={save.isPending}>
          Save
        </Button>
        <Button onClick={onDone}>Cancel</Button>
      </div>
    </form>
  )
}
