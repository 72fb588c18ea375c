import { useRef } from 'react'
import { request } from '@/app/_client/api'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { ConfirmOtherCluster } from '@/app/_ui/frame/ConfirmOtherCluster'
import { ConnectSnippet, openConnected } from '@/app/_ui/frame/ContextPicker'
import { TextField } from '@/app/_ui/TextField'
import type { ConnectionInput, ResponseOf } from '@/lib/contract'
import { connectCommand } from './prepareConnection'

/** A saved cluster, with its connection as it was when the page opened. */
export interface EditedConnection {
  readonly name: string
  readonly saved: ResponseOf<'clusterConnection'>['editable']
}

/** Saves a connection that has passed its test. */
export function RecordForm({ draft, edited }: { draft: ConnectionInput; edited: EditedConnection | null }) {
  const { endpoints, user, password, caFile, certFile, keyFile, include } = draft
  const storedOf = async (name: string) => ({
    name,
    saved: (await request('clusterConnection', { cluster: name })).editable,
  })
  /** A confirmation is about the name that was sent, which can have been edited since. */
  const asked = useRef('')
  const connect = (name: string, otherCluster: boolean) =>
    write('connect', {
      body: { name: name.trim(), endpoints, user, password, include, replace: edited !== null, otherCluster },
    })
  const form = useDraftForm<EditedConnection, ResponseOf<'connect'>>({
    initial: edited ?? { name: 'etcd', saved: null },
    stored: edited === null ? undefined : () => storedOf(edited.name),
    send({ name }) {
      asked.current = name
      return connect(name, false)
    },
    onSaved: openConnected,
  })
  const finding = form.errorOf('otherCluster')
  const command = connectCommand(form.draft.name, draft)
  return (
    <Form form={form} label="Connection">
      {include?.trim() && (
        <p>
          Only the keys under <span className="mono">{include}</span> will be recorded.
        </p>
      )}
      {edited === null && (
        <TextField
          label="Cluster name"
          error={form.errorOf('name')}
          value={form.draft.name}
          onText={(name) => form.change({ name })}
        />
      )}
      {caFile || certFile || keyFile ? (
        <div>
          <h3>Only the command line can save certificate paths. Run this on the machine of etcdscope.</h3>
          <pre>{command}</pre>
          <CopyButton label="Copy" text={() => command} />
        </div>
      ) : (
        <div className="form-bar">
          {finding === null && <FormStatus form={form} saved="" />}
          {form.replace !== null && <Button onClick={() => location.reload()}>Discard</Button>}
          <SubmitButton form={form}>{edited === null ? 'Record this cluster' : 'Save connection'}</SubmitButton>
        </div>
      )}
      {finding !== null && (
        <ConfirmOtherCluster finding={finding} action={async () => openConnected(await connect(asked.current, true))} />
      )}
      {form.isSaving && <p role="status">Connecting…</p>}
      <ConnectSnippet result={form.result} />
    </Form>
  )
}
