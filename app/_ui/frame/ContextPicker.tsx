'use client'

import { problemMessage } from '@/app/_client/apiProblem'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { useAction, write } from '@/app/_client/write'
import type { ResponseOf } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { Button } from '../Button'
import { CopyButton } from '../CopyButton'
import { errorForField, FieldError } from '../FormParts'
import { ConfirmOtherCluster } from './ConfirmOtherCluster'

/** A full page load drops everything that was cached for the demo. */
export const openConnected = ({ name, snippet }: ResponseOf<'connect'>) =>
  snippet === null && location.assign(screenHref(name, 'overview'))

/** Shows the lines for a configuration file, if the cluster cannot be saved from here. */
export function ConnectSnippet({ result }: { result: ResponseOf<'connect'> | undefined }) {
  const snippet = result?.snippet
  return (
    snippet && (
      <div role="status">
        <p>The connection works. To record it, add this cluster to your configuration file. {result.notes.join(' ')}</p>
        <pre className="overflow-x-auto">{snippet}</pre>
        <CopyButton label="Copy" text={() => snippet} />
      </div>
    )
  )
}

/** Offers the contexts of the local kubeconfig. No cluster is contacted until one is chosen. */
export function ContextPicker({ explainsAbsence = false }: { explainsAbsence?: boolean }) {
  const { data } = useApi('kubeContexts', useDenialReason('kubeContexts') === null ? {} : null, {
    refresh: { topic: 'recorded' },
  })
  const connecting = useAction({
    mutationFn: (context: string) => write('connect', { body: { context } }),
    onSuccess: openConnected,
  })
  const finding = errorForField(connecting.error, 'otherCluster')
  if (data === undefined) return null
  if (data.items.length === 0) {
    return (
      explainsAbsence && (
        <p>
          {data.problem ?? 'No kubeconfig was found.'} Run <code>etcdscope connect --kubeconfig FILE</code> on its
          machine.
        </p>
      )
    )
  }
  return (
    <div className="grid w-full min-w-0 grid-cols-1 gap-2">
      <div className="flex max-h-32 flex-wrap items-center gap-2 overflow-auto p-0.5">
        Record a context of your kubeconfig:
        {data.items.map(({ name, isCurrent }) => (
          <Button key={name} disabled={connecting.isPending} onClick={() => connecting.mutate(name)}>
            {isCurrent ? `${name} (current)` : name}
          </Button>
        ))}
      </div>
      {connecting.isPending && <p role="status">Connecting…</p>}
      {finding === null ? (
        connecting.error !== null && <FieldError>{problemMessage(connecting.error)}</FieldError>
      ) : (
        <ConfirmOtherCluster
          finding={finding}
          action={() =>
            write('connect', { body: { context: connecting.variables, otherCluster: true } }).then(openConnected)
          }
        />
      )}
      <ConnectSnippet result={connecting.data} />
    </div>
  )
}
