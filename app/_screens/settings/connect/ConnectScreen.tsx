'use client'

import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { useClusters } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { FieldError } from '@/app/_ui/FormParts'
import { Form, FormStatus, SubmitButton } from '@/app/_ui/form/Form'
import { useDraftForm } from '@/app/_ui/form/useDraftForm'
import { ContextPicker } from '@/app/_ui/frame/ContextPicker'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState, UnknownState } from '@/app/_ui/States'
import { TextField } from '@/app/_ui/TextField'
import type { ConnectionInput } from '@/lib/contract'
import { ConnectionOutcome } from './ConnectionOutcome'
import type { EditedConnection } from './RecordForm'
import './connect.css'

const fields = [
  { name: 'endpoints', label: 'Endpoints', hint: 'For example 10.0.0.5:2379, 10.0.0.6:2379' },
  { name: 'user', label: 'User', hint: 'Only if etcd requires it' },
  { name: 'password', label: 'Password', hint: 'Saved only if you record the cluster, and never shown again' },
  { name: 'caFile', label: 'CA certificate', hint: 'A path on the machine that runs etcdscope' },
  { name: 'certFile', label: 'Client certificate', hint: 'Only if etcd requires it' },
  { name: 'keyFile', label: 'Client key', hint: 'The key of the client certificate' },
  { name: 'include', label: 'Key prefixes', hint: 'Only to record a part of the keys, for example /team/, /shared/' },
] as const
type Draft = Readonly<Record<(typeof fields)[number]['name'], string>>
const empty: Draft = { endpoints: '', user: '', password: '', caFile: '', certFile: '', keyFile: '', include: '' }

/** Tests a connection step by step, and says how to fix the step that failed. */
export function ConnectScreen() {
  const [edited] = useUrlParam('edit')
  const saved = useApi('clusterConnection', edited === null ? null : { cluster: edited })
  const editable = edited === null ? null : saved.data?.editable
  if (editable === undefined) return queryState(saved, { failed: 'The connection could not be loaded' })
  return <ConnectForm key={edited} opened={edited !== null && editable ? { name: edited, saved: editable } : null} />
}

function ConnectForm({ opened }: { opened: EditedConnection | null }) {
  // A later read must not hide that someone else has saved the connection.
  const [edited] = useState(opened)
  const refusal = useDenialReason('checkConnection')
  const check = useMutation({ mutationFn: (body: ConnectionInput) => request('checkConnection', { body }) })
  const { endpoints, user, include } = edited?.saved ?? empty
  const form = useDraftForm({
    initial: { ...empty, endpoints, user, include },
    send: check.mutateAsync as (draft: Draft) => Promise<unknown>,
    isRepeatable: true,
  })
  const { draft } = form
  const watched = (useClusters().data ?? []).filter(({ state }) => state !== 'archived')
  const testWith = (change: Partial<Draft>) => {
    form.change(change)
    form.submit()
  }
  // Only what was tested can be recorded, and only while the form still shows it.
  const tested = check.variables?.cluster === undefined && !form.isChanged ? (check.variables ?? null) : null
  if (refusal !== null) return <UnknownState title="Only admins can test connections">{refusal}</UnknownState>
  return (
    <div className="stack">
      <Headline
        sentence={edited === null ? 'Connect your own cluster' : `Edit the connection of ${edited.name}`}
        reasons="The test runs on the etcdscope server. Nothing is written to the cluster."
      />
      {edited === null && (
        <Panel title="Kubernetes" className="connect-kubeconfig">
          <p className="mid">
            A kubeconfig is enough for history and workloads. etcd's members, metrics and log are added if the API
            server can reach them.
          </p>
          <ContextPicker explainsAbsence />
        </Panel>
      )}
      <div className="grid-12">
        <Panel title="etcd connection" className="col-span-12 lg:col-span-5">
          <Form form={form} label="Connection test">
            {fields.map(({ name, label, hint }) => (
              <TextField
                key={name}
                label={label}
                hint={hint}
                error={form.errorOf(name)}
                type={name === 'password' ? 'password' : 'text'}
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={draft[name]}
                onText={(text) => form.change({ [name]: text })}
              />
            ))}
            <div className="form-bar">
              <FormStatus form={form} saved="" />
              <SubmitButton form={form} icon="check">
                Test connection
              </SubmitButton>
            </div>
          </Form>
          {watched.length > 0 && (
            <p className="connect-watched">
              <span className="mid">Configured clusters:</span>
              {watched.map(({ name }) => (
                <Button key={name} disabled={check.isPending} onClick={() => check.mutate({ cluster: name })}>
                  Test {name}
                </Button>
              ))}
            </p>
          )}
        </Panel>
        <Panel title="Result" className="col-span-12 lg:col-span-7">
          {check.isPending && <p role="status">Testing …</p>}
          {check.isError && check.variables.cluster !== undefined && (
            <FieldError>{problemMessage(check.error)}</FieldError>
          )}
          {!check.isPending && check.data === undefined && (
            <p className="mid">The test checks DNS, TCP, TLS, authentication, permissions and the version.</p>
          )}
          {!check.isPending && check.data !== undefined && (
            <ConnectionOutcome
              result={check.data}
              draft={tested}
              edited={edited}
              onAdd={(urls) => testWith({ endpoints: [check.variables?.endpoints, ...urls].join(',') })}
              onLimit={(prefixes) => testWith({ include: prefixes.join(', ') })}
            />
          )}
        </Panel>
      </div>
    </div>
  )
}
