'use client'

import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useDenialReason } from '@/app/_client/session'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { Time } from '@/app/_ui/Figures'
import { FormField } from '@/app/_ui/FormParts'
import { Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { Panel } from '@/app/_ui/Panel'
import { TextField } from '@/app/_ui/TextField'
import type { IncidentDetail, IncidentNote } from '@/lib/contract'
import { causeToConfirm, noteHeading } from '@/lib/format/incident'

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
          {causeToConfirm(incident) !== null && (
            <Button onClick={() => setForm({ verdict: 'confirmed' })}>Confirm the cause</Button>
          )}
          <Button onClick={() => setForm({ verdict: 'corrected' })}>Correct the cause</Button>
        </div>
      )}
    </Panel>
  )
}

function NoteForm({ cluster, incident, verdict, onDone }: Props & Pick<IncidentNote, 'verdict'> & { onDone(): void }) {
  const client = useQueryClient()
  const form = useDraftForm({
    initial: { text: '', cause: verdict === 'confirmed' ? (causeToConfirm(incident) ?? '') : '' },
    send: ({ text, cause }) =>
      write('addIncidentNote', { cluster, id: incident.id, body: { text, ...(verdict && { verdict, cause }) } }),
    onSaved: () => client.invalidateQueries({ queryKey: ['metrics', cluster] }).then(onDone),
  })
  const { text, cause } = form.draft
  return (
    <Form form={form} label="Incident note" className="grid gap-2">
      {verdict !== null && (
        <TextField
          label="Cause"
          required
          error={form.errorOf('cause')}
          value={cause}
          onText={(cause) => form.change({ cause })}
        />
      )}
      <FormField
        label="Note"
        error={form.errorOf('text')}
        hint="Notes appear in the report and the operator log, and cannot be edited."
      >
        <textarea
          className="text-field"
          rows={3}
          required={verdict === null}
          value={text}
          onChange={(event) => form.change({ text: event.target.value })}
        />
      </FormField>
      <FormStatus form={form} />
      <div className="flex gap-2">
        <SubmitButton form={form} tone="plain">
          Save
        </SubmitButton>
        <Button onClick={onDone}>Cancel</Button>
      </div>
    </Form>
  )
}
