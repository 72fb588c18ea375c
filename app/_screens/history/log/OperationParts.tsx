import { useApi } from '@/app/_client/useApi'
import { Time } from '@/app/_ui/Figures'
import type { Change } from '@/lib/contract'
import { operationHref } from '@/lib/contract/plain'
import type { ChangeEntry } from '@/lib/format/changeEntries'
import { operationTitle, syncedParts } from '@/lib/format/operationText'
import { operationHrefOf } from '../changeId'
import { useClusterOf } from './useClusterOf'

/** The first row of an opened operation. */
export function OperationNote({ entry: { change, changes } }: { entry: ChangeEntry }) {
  return (
    <span className="log-between">
      <a className="link" href={operationHrefOf(useClusterOf(change), changes.at(-1) ?? change)}>
        Open the operation
      </a>
      <span className="mid">for its diff, outcome and rollback</span>
    </span>
  )
}

/** The commit of a sync. The changed objects do not have it, so it takes a request. */
export function SyncedAt({ changes }: { changes: readonly Change[] }) {
  const first = changes.findLast(({ manager, grouping }) => manager !== null && grouping?.operation?.tool === 'sync')
  const cluster = useClusterOf(first)
  const input = first && cluster ? { cluster, revision: first.revision, epoch: first.epoch, key: first.key } : null
  const sync = useApi('gitops', input, { isAuxiliary: true }).data?.sync
  return input && sync ? <span className="mono">{syncedParts(sync).short} </span> : null
}

/** A commit or a release is in none of the changes that it made, so a search for it lists its operations too. */
export function FoundOperations({ cluster, text }: { cluster: string; text: string | undefined }) {
  const q = text?.trim().slice(0, 200)
  const { data } = useApi('search', q ? { cluster, q, limit: 1 } : null, { isAuxiliary: true })
  if (!q || !data?.operations.length) return null
  return (
    <ul className="found-operations" aria-label="Matching operations">
      {data.operations.map((one) => (
        <li key={one.id}>
          <a className="link" href={operationHref(cluster, one.id)}>
            {operationTitle(one)}
          </a>{' '}
          <span className="mid">
            <Time value={one.from} />
          </span>
        </li>
      ))}
    </ul>
  )
}
