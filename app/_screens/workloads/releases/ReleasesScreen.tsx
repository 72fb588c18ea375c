'use client'

import { useMemo } from 'react'
import { goTo } from '@/app/_client/navigation'
import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { SearchField } from '@/app/_ui/SearchField'
import { queryState } from '@/app/_ui/States'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { ReleaseRevision, ResponseOf } from '@/lib/contract'
import { operationHrefOf } from '../../history/changeId'
import { authorOf, namespacedName } from '../workloadLabels'

const idOf = (one: ReleaseRevision) => `${namespacedName(one)}/${one.version}/${one.fromRevision}`
const statusOf = ({ status, deleted }: ReleaseRevision) => `${status ?? 'unknown'}${deleted ? ', deleted' : ''}`

type Row = ResponseOf<'releases'>['items'][number]

/** Without `--wait`, Helm says "deployed" before any Pod has started. */
function outcomeOf({ outcome, rollout, toRevision }: Row): { tone: StatusTone; text: string } {
  if (outcome !== 'failed' && rollout === 'failed') return { tone: 'critical', text: 'rollout failed' }
  if (outcome !== 'failed' && (rollout === 'in-progress' || toRevision === null))
    return { tone: 'progress', text: 'running' }
  if (outcome === null) return { tone: 'unknown', text: 'unknown' }
  return { tone: outcome === 'failed' ? 'critical' : outcome === 'deployed' ? 'ok' : 'info', text: outcome }
}

const columns: readonly Column<Row>[] = [
  {
    id: 'release',
    head: 'Release',
    narrow: 'title',
    width: 'minmax(160px, 3fr)',
    cell: (one) => <b>{namespacedName(one)}</b>,
    text: namespacedName,
    sort: namespacedName,
  },
  {
    id: 'version',
    head: 'Helm revision',
    width: '110px',
    cell: (one) => one.version,
    text: (one) => String(one.version),
    sort: (one) => one.version,
  },
  {
    id: 'outcome',
    head: 'Outcome',
    narrow: 'side',
    width: 'minmax(140px, 1fr)',
    cell: (one) => <Status tone={outcomeOf(one).tone}>{outcomeOf(one).text}</Status>,
    text: (one) => outcomeOf(one).text,
    sort: (one) => outcomeOf(one).text,
  },
  {
    id: 'status',
    head: 'Status now',
    width: 'minmax(110px, 1fr)',
    cell: statusOf,
    text: statusOf,
    sort: statusOf,
  },
  { id: 'author', head: 'Author', width: 'minmax(120px, 1.4fr)', cell: authorOf, text: authorOf, sort: authorOf },
  {
    id: 'started',
    head: 'Started',
    width: '170px',
    cell: (one) => (one.complete ? <Time value={one.startedAt} /> : <span className="dim">not recorded</span>),
    text: (one) => one.startedAt,
    sort: (one) => one.startedAt,
  },
]

/** The revisions of Helm releases. Each opens the page of its operation. */
export function ReleasesScreen({ cluster }: { cluster: string }) {
  const [search, setSearch] = useUrlParam('q')
  const query = useApi('releases', { cluster })
  const all = query.data?.items
  const rows = useMemo(
    () => (all ?? []).filter((one) => namespacedName(one).includes(search?.trim().toLowerCase() ?? '')),
    [all, search],
  )
  return (
    <div className="stack">
      <Panel
        title="Installs, upgrades and rollbacks"
        note={query.data?.truncated ? 'only the newest revisions' : undefined}
        actions={
          <SearchField
            label="Search the releases"
            placeholder="Namespace or name"
            value={search ?? ''}
            onChange={(text) => setSearch(text || null, 'replace')}
          />
        }
        flush
      >
        {queryState(query, {
          failed: 'The releases could not be loaded',
          isEmpty: rows.length === 0,
          empty: {
            title: 'No Helm releases',
            children: 'A release appears when Helm stores it in a Secret, which is the default.',
          },
        }) ?? (
          <DataTable
            id="releases"
            label="Helm release revisions"
            rows={rows}
            columns={columns}
            rowKey={idOf}
            onOpen={(one) => goTo(operationHrefOf(cluster, { ...one, revision: one.fromRevision, ordinal: 0 }))}
          />
        )}
      </Panel>
    </div>
  )
}
