'use client'

import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { useClusters } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { Button } from '@/app/_ui/Button'
import { errorForField, FieldError } from '@/app/_ui/FormParts'
import { ContextPicker } from '@/app/_ui/frame/ContextPicker'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { UnknownState } from '@/app/_ui/States'
import { TextField } from '@/app/_ui/TextField'
import type { ConnectionInput } from '@/lib/contract'
import { ConnectionOutcome } from './ConnectionOutcome'
import './connect.css'

const fields = [
  { name: 'endpoints', label: 'Endpoints', hint: 'For example 10.0.0.5:2379, 10.0.0.6:2379' },
  { name: 'user', label: 'User', hint: 'Only if etcd requires it' },
  { name: 'password', label: 'Password', hint: 'Saved only if you record the cluster' },
  { name: 'caFile', label: 'CA certificate', hint: 'A path on the machine that runs etcdscope' },
  { name: 'certFile', label: 'Client certificate', hint: 'Only if etcd requires it' },
  { name: 'keyFile', label: 'Client key', hint: 'The key of the client certificate' },
  { name: 'include', label: 'Key prefixes', hint: 'Only to record a part of the keys, for example /team/, /shared/' },
] as const
type Draft = Readonly<Record<(typeof fields)[number]['name'], string>>
const empty: Draft = { endpoints: '', user: '', password: '', caFile: '', certFile: '', keyFile: '', include: '' }

/** Tests a connection step by step, and says how to fix the step that failed. */
export function ConnectScreen() {
  const refusal = useDenialReason('checkConnection')
  const [draft, setDraft] = useState(empty)
  const check = useMutation({ mutationFn: (body: ConnectionInput) => request('checkConnection', { body }) })
  const watched = (useClusters().data ?? []).filter(({ state }) => state !== 'archived')
  const isFormError = check.error !== null && !fields.some(({ name }) => errorForField(check.error, name) !== null)
  const submit = (event: FormEvent) => {
    event.preventDefault()
    check.mutate(draft)
  }
  const testWith = (change: Partial<Draft>) => {
    const next = { ...draft, ...change }
    setDraft(next)
    check.mutate(next)
  }
  if (refusal !== null) return <UnknownState title="Only admins can test connections">{refusal}</UnknownState>
  return (
    <div className="stack">
      <Headline
        sentence="Connect your own cluster"
        reasons="The test runs on the etcdscope server. Nothing is written to the cluster."
      />
      <Panel title="Kubernetes" className="connect-kubeconfig">
        <p className="mid">
          A kubeconfig is enough for history and workloads. etcd's members, metrics and log are added if the API server
          can reach them.
        </p>
        <ContextPicker explainsAbsence />
      </Panel>
      <div className="grid-12">
        <Panel title="etcd connection" className="col-span-12 lg:col-span-5">
          <form className="form" onSubmit={submit}>
            {isFormError && <FieldError>{problemMessage(check.error)}</FieldError>}
            {fields.map(({ name, label, hint }) => (
              <TextField
                key={name}
                label={label}
                hint={hint}
                error={errorForField(check.error, name)}
                type={name === 'password' ? 'password' : 'text'}
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={draft[name]}
                onText={(text) => setDraft((before) => ({ ...before, [name]: text }))}
              />
            ))}
            <div className="form-bar">
              <Button type="submit" tone="ink" icon="check" disabled={check.isPending || draft.endpoints.trim() === ''}>
                Test connection
              </Button>
            </div>
          </form>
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
          {!check.isPending && check.data === undefined && (
            <p className="mid">The test checks DNS, TCP, TLS, authentication, permissions and the version.</p>
          )}
          {!check.isPending && check.data !== undefined && (
            <ConnectionOutcome
              result={check.data}
              draft={check.variables?.cluster === undefined ? (check.variables ?? null) : null}
              onAdd={(urls) => testWith({ endpoints: [check.variables?.endpoints, ...urls].join(',') })}
              onLimit={(prefixes) => testWith({ include: prefixes.join(', ') })}
            />
          )}
        </Panel>
      </div>
    </div>
  )
}
