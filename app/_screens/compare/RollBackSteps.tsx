'use client'

import { type ReactNode, useMemo } from 'react'
import { ask, endpointHref } from '@/app/_client/api'
import { useCluster, useDiff } from '@/app/_client/queries'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { download, saveFile } from '@/app/_ui/SaveButton'
import { FailedState, LoadingState } from '@/app/_ui/States'
import { type KeyName, keyParams } from '@/lib/contract/plain'
import { shellQuote } from '@/lib/words/shellQuote'
import { DiffTable } from '../history/object/DiffTable'
import { parseUnified } from '../history/object/prepareLines'
import '../history/object/object.css'

type Scope = { readonly prefix?: string; readonly namespace?: string; readonly app?: string | undefined }

export type RollBackTarget = { readonly cluster: string; readonly at: string; readonly epoch?: number | undefined } & (
  | { readonly named: KeyName; readonly fileName: string; readonly time: string }
  | { readonly scope: Scope }
)

export function RollBackSteps(target: RollBackTarget) {
  if ('named' in target) return <KeySteps {...target} />
  const { cluster, scope, at, epoch } = target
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
  // Only a time can name a version of an earlier epoch next to the current one.
  const query = useDiff(cluster, { ...key, from: 'now', to: isCurrentEpoch ? at : time })
  const { data } = query
  const rows = useMemo(() => (data === undefined ? [] : parseUnified(data)), [data])
  if (data === undefined && !query.isError) return <LoadingState />

  const isObject = data === undefined ? named.key?.startsWith('/registry/') === true : data.language === 'yaml'
  const file = `${fileName}.${isObject ? 'yaml' : 'value'}`
  const saveValue = async () => {
    const { base64 = '' } = await ask('value', { cluster, ...key, at, epoch, raw: 'true' })
    saveFile(file, new Blob([Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))]))
  }
  const saveManifest = () => download(endpointHref('export', { cluster, ...key, at, epoch, format: 'yaml' }), file)
  const command = isObject
    ? `kubectl ${data?.from.exists === false ? 'create' : 'replace'} -f ${shellQuote(file)}`
    : `etcdctl put -- ${named.key === undefined ? 'KEY' : shellQuote(named.key)} < ${shellQuote(file)}`
  return (
    <Steps onDownload={isObject ? saveManifest : () => void saveValue()} command={command}>
      {data === undefined ? (
        <FailedState title="The current value is unknown" error={query.error} onRetry={() => void query.refetch()} />
      ) : (
        <div className="diff-body">
          <DiffTable rows={rows} language={data.language} split={false} foldUnimportant alone={false} cut={false} />
        </div>
      )}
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
