'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useEffect, useState } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { goTo } from '@/app/_client/navigation'
import { useCluster } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { FieldError, FormField } from '@/app/_ui/FormParts'
import { Panel } from '@/app/_ui/Panel'
import { screenHref } from '@/lib/contract/plain'

/** Lets an admin rename, archive or delete the cluster. */
export function LifecyclePanels({ cluster: name }: { cluster: string }) {
  const state = useCluster(name).data?.state
  const configured = useApi('about', {}).data?.clusters
  if (useDenialReason('renameCluster') !== null || state === undefined || configured === undefined) return null
  const isInUse = configured.some((one) => one.name === name) || (state !== 'stopped' && state !== 'archived')
  return (
    <div className="grid-12" key={name}>
      <RenamePanel name={name} isArchived={state === 'archived'} />
      <ArchivePanel name={name} isInUse={isInUse} isArchived={state === 'archived'} />
      <DeletePanel name={name} isInUse={isInUse} />
    </div>
  )
}

const third = 'col-span-12 lg:col-span-4'

/** The server's notes about the last rename. A rename remounts the screen, so they cannot be kept in React state. */
let lastRename: { readonly name: string; readonly notes: readonly string[] } | null = null

const scrollIntoView = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'center' })

const onSubmit = (action: () => void) => (event: FormEvent) => {
  event.preventDefault()
  action()
}

function RenamePanel({ name, isArchived }: { name: string; isArchived: boolean }) {
  const client = useQueryClient()
  const [typed, setTyped] = useState('')
  const rename = useMutation({
    mutationFn: () => request('renameCluster', { cluster: name, body: { name: typed } }),
    async onSuccess(response) {
      lastRename = response
      await client.invalidateQueries({ queryKey: ['state', '*'] })
      goTo(screenHref(response.name, 'settings/general'))
    },
  })
  const [notes] = useState(() => (lastRename?.name === name ? lastRename.notes : []))
  useEffect(() => {
    if (lastRename?.name === name) lastRename = null
  }, [name])
  return (
    <Panel title="Rename cluster" className={third}>
      <form className="cluster-action" onSubmit={onSubmit(() => rename.mutate())}>
        {notes.length > 0 && (
          <div role="status" ref={scrollIntoView}>
            <b>The cluster was renamed.</b>
            <ul className="cluster-notes">
              {notes.map((note) => (
                <li key={note}>{note}</li>
              ))}
            </ul>
          </div>
        )}
        <p className="mid">
          History, grants, and the rules, silences and channels created here follow the new name. Links with the old
          name stop working.
          {!isArchived && ' Recording pauses until you change the name in the configuration too.'}
        </p>
        <FormField label="New name" error={rename.isError ? problemMessage(rename.error) : null}>
          <input
            className="text-field"
            aria-invalid={rename.isError}
            autoComplete="off"
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
          />
        </FormField>
        <Button type="submit" disabled={typed.trim() === '' || rename.isPending}>
          Rename
        </Button>
      </form>
    </Panel>
  )
}

function ArchivePanel({ name, isInUse, isArchived }: { name: string; isInUse: boolean; isArchived: boolean }) {
  const client = useQueryClient()
  const archive = useMutation({
    mutationFn: () => request('archiveCluster', { cluster: name }),
    onSuccess: () => client.invalidateQueries({ queryKey: ['state', '*'] }),
  })
  return (
    <Panel title="Archive cluster" className={third}>
      <div className="cluster-action">
        <p className="mid">
          An archived cluster keeps its history, and no longer counts for health or alerts.
          {isArchived
            ? ' This cluster is archived. To record it again, add it to the configuration.'
            : isInUse && ' To archive this cluster, remove it from the configuration.'}
        </p>
        {archive.isError && <FieldError>{problemMessage(archive.error)}</FieldError>}
        {!isInUse && !isArchived && (
          <Button disabled={archive.isPending} onClick={() => archive.mutate()}>
            Archive
          </Button>
        )}
      </div>
    </Panel>
  )
}

function DeletePanel({ name, isInUse }: { name: string; isInUse: boolean }) {
  const client = useQueryClient()
  const [typed, setTyped] = useState('')
  const remove = useMutation({
    mutationFn: () => request('deleteCluster', { cluster: name, confirm: typed }),
    onSuccess() {
      goTo('/clusters')
      void client.invalidateQueries({ queryKey: ['state', '*'] })
    },
  })
  return (
    <Panel title="Delete cluster" className={third}>
      <form className="cluster-action" onSubmit={onSubmit(() => remove.mutate())}>
        <p className="mid">
          Erases the recorded changes, metrics, audit events and alerts of this cluster. This cannot be undone.
          {isInUse
            ? ' To delete this cluster, remove it from the configuration first.'
            : ' Grants and rules that name it stay, and would apply to a new cluster with the same name.'}
        </p>
        {!isInUse && (
          <>
            <FormField label={`Type ${name} to confirm`} error={remove.isError ? problemMessage(remove.error) : null}>
              <input
                className="text-field"
                autoComplete="off"
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
              />
            </FormField>
            <Button type="submit" tone="danger" disabled={typed.trim() !== name || remove.isPending}>
              Delete cluster and history
            </Button>
          </>
        )}
      </form>
    </Panel>
  )
}
