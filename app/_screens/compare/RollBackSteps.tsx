'use client'

import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useMemo, useState } from 'react'
import { type Input, requestText } from '@/app/_client/api'
import { ApiProblem } from '@/app/_client/apiProblem'
import { plural } from '@/app/_client/format'
import { useCluster, useDiff } from '@/app/_client/queries'
import { useUnsealing } from '@/app/_client/useUnsealing'
import { saveFile } from '@/app/_ui/SaveButton'
import { FailedState, LoadingState, queryState } from '@/app/_ui/States'
import { type KeyName, keyParams } from '@/lib/contract/plain'
import { endpointNote, txnCommand, txnScriptCommand } from '@/lib/format/clusterCommands'
import { credentialsNotice, fileNameOf, sealedReason } from '@/lib/format/credentialFiles'
import { DiffTable } from '../history/object/DiffTable'
import { parseUnified } from '../history/object/prepareLines'
import { CredentialOffer, CredentialSwitch } from './CredentialSteps'
import { ManifestSteps } from './ManifestSteps'
import { Steps } from './Steps'
import '../history/object/object.css'

const MAX_NOTES_SHOWN = 24

type Scope = { readonly prefix?: string; readonly namespace?: string; readonly app?: string | undefined }

export type RollBackTarget = { readonly cluster: string; readonly at: string; readonly epoch?: number | undefined } & (
  | { readonly named: KeyName; readonly fileName: string; readonly time: string }
  | { readonly scope: Scope; readonly isPlain?: boolean }
  /** Rolls back the change that revision `at` made to this key. */
  | { readonly undoKey: KeyName; readonly isWholeOperation?: boolean }
)

export function RollBackSteps(target: RollBackTarget) {
  if ('named' in target) return <KeySteps {...target} />
  const { cluster, at, epoch } = target
  if ('undoKey' in target) {
    const related = target.isWholeOperation ? 'true' : undefined
    return <ManifestSteps cluster={cluster} what={{ ...keyParams(target.undoKey), undo: at, epoch, related }} />
  }
  const { scope } = target
  if (target.isPlain) {
    return (
      <TransactionSteps cluster={cluster} what={scope} at={at} epoch={epoch} file="rollback">
        <p>The differences are listed on the page behind this dialog. Keys that were created later are deleted.</p>
      </TransactionSteps>
    )
  }
  return <ManifestSteps cluster={cluster} what={{ ...scope, at, epoch }} />
}

function KeySteps({ cluster, named, fileName, time, at, epoch }: Extract<RollBackTarget, { named: KeyName }>) {
  const key = keyParams(named)
  const isCurrentEpoch = useCluster(cluster).data?.epoch === epoch
  // Revisions are not comparable across epochs (such as after a restore), so use the time for an earlier epoch.
  const query = useDiff(cluster, { ...key, from: 'now', to: isCurrentEpoch ? at : time })
  const { data } = query
  const rows = useMemo(() => (data === undefined ? [] : parseUnified(data)), [data])
  if (data === undefined && !query.isError) return <LoadingState />

  const isObject = data === undefined ? named.key?.startsWith('/registry/') === true : data.language === 'yaml'
  if (isObject) return <ManifestSteps cluster={cluster} what={{ ...key, at, epoch }} />
  const differences =
    data === undefined ? (
      <FailedState title="The current value is unknown" error={query.error} onRetry={() => void query.refetch()} />
    ) : (
      <div className="diff-body">
        <DiffTable diff={data} rows={rows} language={data.language} split={false} foldUnimportant />
      </div>
    )
  return (
    <TransactionSteps cluster={cluster} what={key} at={at} epoch={epoch} file={fileName}>
      {differences}
    </TransactionSteps>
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

/**
 * Shows the steps of an `etcdctl txn` rollback. It fetches the rollback file first, to list the keys that the file
 * omits. If the rollback does not fit in one transaction, the file is a shell script and the command is `sh`.
 */
function TransactionSteps({ cluster, what, at, epoch, file, children }: TransactionProps) {
  const target = useCluster(cluster).data?.commandTarget ?? { cluster, context: null, endpoint: null }
  const [isDeclined, setDeclined] = useState(false)
  const input = { cluster, ...what, at, epoch }
  const query = useQuery({
    queryKey: ['moment', cluster, 'rollback', what, at, epoch],
    gcTime: 0,
    staleTime: Number.POSITIVE_INFINITY,
    queryFn: ({ signal }) => loadTransaction(input, file, false, signal),
  })
  const unsealing = useUnsealing(input, () =>
    loadTransaction({ ...input, unseal: 'true' }, file, query.data?.isScript === true),
  )
  if (query.data === undefined) return queryState(query, { failed: 'The rollback could not be prepared' })
  const transaction = unsealing.opened ?? query.data
  const { isScript, name, notes } = transaction
  const sealedKeys = query.data.notes.filter((note) => note.endsWith(sealedReason)).length
  const isOffered = unsealing.isAllowed && !unsealing.opened && !isDeclined && sealedKeys > 0
  const save = (saved: Transaction) => saveFile(saved.name, new Blob([saved.text]))
  return (
    <Steps
      offer={
        isOffered && (
          <CredentialOffer
            unsealing={unsealing}
            needsFile
            onAccept={() => unsealing.open(save)}
            onDecline={() => setDeclined(true)}
          />
        )
      }
      onDownload={() => save(transaction)}
      command={(isScript ? txnScriptCommand : txnCommand)(target, name).text}
      targetNote={endpointNote(target)}
    >
      {children}
      {isOffered ? (
        <p>The rollback needs the sealed credentials of {plural(sealedKeys, 'key')}.</p>
      ) : (
        <pre>{[...notes.slice(0, -1).slice(0, MAX_NOTES_SHOWN), ...notes.slice(-1)].join('\n')}</pre>
      )}
      {!isOffered && sealedKeys > 0 && <CredentialSwitch unsealing={unsealing} onLeaveOut={() => setDeclined(true)} />}
      <p>The transaction fails if one of its keys has changed since this preview.</p>
    </Steps>
  )
}

interface Transaction {
  readonly isScript: boolean
  readonly name: string
  readonly text: string
  readonly notes: readonly string[]
}

/** The server rejects a single transaction that is too large. */
async function loadTransaction(
  input: Input<'export'>,
  stem: string,
  isScript: boolean,
  signal?: AbortSignal,
): Promise<Transaction> {
  try {
    const text = await requestText('export', { ...input, format: isScript ? 'txn-script' : 'txn' }, signal)
    const notes: readonly string[] = text.match(/(?<=^# ).*/gm) ?? []
    return { isScript, text, notes, name: fileNameOf(stem, isScript ? 'sh' : 'txn', notes.includes(credentialsNotice)) }
  } catch (error) {
    if (isScript || !(error instanceof ApiProblem) || error.status !== 400) throw error
    return loadTransaction(input, stem, true, signal)
  }
}
