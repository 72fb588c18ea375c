'use client'

import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useMemo } from 'react'
import { endpointHref } from '@/app/_client/api'
import { ApiProblem } from '@/app/_client/apiProblem'
import { useCluster, useDiff } from '@/app/_client/queries'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { download, saveFile } from '@/app/_ui/SaveButton'
import { FailedState, LoadingState, queryState } from '@/app/_ui/States'
import { type KeyName, keyParams } from '@/lib/contract/plain'
import { shellQuote } from '@/lib/format/shellQuote'
import { DiffTable } from '../history/object/DiffTable'
import { parseUnified } from '../history/object/prepareLines'
import '../history/object/object.css'

const MAX_OMISSIONS_SHOWN = 20

type Scope = { readonly prefix?: string; readonly namespace?: string; readonly app?: string | undefined }

export type RollBackTarget = { readonly cluster: string; readonly at: string; readonly epoch?: number | undefined } & (
  | { readonly named: KeyName; readonly fileName: string; readonly time: string }
  | { readonly scope: Scope; readonly isPlain?: boolean }
)

export function RollBackSteps(target: RollBackTarget) {
  if ('named' in target) return <KeySteps {...target} />
  const { cluster, scope, at, epoch } = target
  if (target.isPlain) {
    return (
      <TransactionSteps cluster={cluster} what={scope} at={at} epoch={epoch} file="rollback">
        <p>The differences are listed on the page behind this dialog. Keys that were created later are deleted.</p>
      </TransactionSteps>
    )
  }
  const href = endpointHref('export', { cluster, ...scope, at, epoch, format: 'yaml' })
  return (
    <Steps
      onDownload={() => download(href, 'rollback.yaml')}
      command={'kubectl replace -f rollback.yaml\nkubectl create -f rollback.yaml'}
    >
      <p>
        The differences are listed on the page behind this dialog. The first command reverts objects that still exist,
        and the second restores deleted ones. Objects that were created later are listed at the end of the file.
      </p>
    </Steps>
  )
}

function KeySteps({ cluster, named, fileName, time, at, epoch }: Extract<RollBackTarget, { named: KeyName }>) {
  const key = keyParams(named)
  const isCurrentEpoch = useCluster(cluster).data?.epoch === epoch
  // A version from an earlier epoch is identified by its time, because its revision means nothing in the current one.
  const query = useDiff(cluster, { ...key, from: 'now', to: isCurrentEpoch ? at : time })
  const { data } = query
  const rows = useMemo(() => (data === undefined ? [] : parseUnified(data)), [data])
  if (data === undefined && !query.isError) return <LoadingState />

  const isObject = data === undefined ? named.key?.startsWith('/registry/') === true : data.language === 'yaml'
  const differences =
    data === undefined ? (
      <FailedState title="The current value is unknown" error={query.error} onRetry={() => void query.refetch()} />
    ) : (
      <div className="diff-body">
        <DiffTable rows={rows} language={data.language} split={false} foldUnimportant />
      </div>
    )
  if (!isObject) {
    return (
      <TransactionSteps cluster={cluster} what={key} at={at} epoch={epoch} file={fileName}>
        {differences}
      </TransactionSteps>
    )
  }
  const file = `${fileName}.yaml`
  return (
    <Steps
      onDownload={() => download(endpointHref('export', { cluster, ...key, at, epoch, format: 'yaml' }), file)}
      command={`kubectl ${data?.from.exists === false ? 'create' : 'replace'} -f ${shellQuote(file)}`}
    >
      {differences}
    </Steps>
  )
}

interface TransactionProps {
  readonly cluster: string
  readonly what: Scope | KeyName
  readonly at: string
  readonly epoch: number | undefined
  readonly file: string
  readonly children: ReactNode
}

/** Shows an `etcdctl txn` rollback. It loads the file first, to list omitted keys and to choose the command. */
function TransactionSteps({ cluster, what, at, epoch, file, children }: TransactionProps) {
  const query = useQuery({
    queryKey: ['moment', cluster, 'rollback', what, at, epoch],
    gcTime: 0,
    queryFn: async ({ signal }) => {
      const load = (format: 'txn' | 'txn-script') =>
        fetch(endpointHref('export', { cluster, ...what, at, epoch, format }), { signal })
      const single = await load('txn')
      const response = single.status === 400 ? await load('txn-script') : single
      if (!response.ok) throw new ApiProblem(await response.json())
      return { isScript: response !== single, text: await response.text() }
    },
  })
  if (query.data === undefined) return queryState(query, { failed: 'The rollback could not be prepared' })
  const { isScript, text } = query.data
  const name = `${file}.${isScript ? 'sh' : 'txn'}`
  const notes = text.match(/(?<=^# )(left out: |keys restored ).*/gm) ?? []
  return (
    <Steps
      onDownload={() => saveFile(name, new Blob([text]))}
      command={`${isScript ? 'sh' : 'etcdctl txn <'} ${shellQuote(name)}`}
    >
      {children}
      <pre>{[...notes.slice(0, -1).slice(0, MAX_OMISSIONS_SHOWN), ...notes.slice(-1)].join('\n')}</pre>
      <p>The transaction fails if one of its keys has changed since this dialog opened.</p>
    </Steps>
  )
}

function Steps({ onDownload, command, children }: { onDownload: () => void; command: string; children: ReactNode }) {
  return (
    <div className="roll-back-steps">
      <h3>1. Review what changes</h3>
      {children}
      <h3>2. Download the file</h3>
      <Button icon="download" tone="ink" onClick={onDownload}>
        Download
      </Button>
      <h3>3. Read the file, then apply it</h3>
      <pre>{command}</pre>
      <CopyButton label="Copy command" text={() => command} />
      <p className="dim">etcdscope never writes to the cluster.</p>
    </div>
  )
}
