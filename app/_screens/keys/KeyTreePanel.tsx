'use client'

import { useState } from 'react'
import { isNotCovered } from '@/app/_client/apiProblem'
import { useCluster } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { SearchField } from '@/app/_ui/SearchField'
import { EmptyState, queryState } from '@/app/_ui/States'
import type { Sort } from '@/app/_ui/table'
import type { KeyName } from '@/lib/contract'
import { BranchActions } from './BranchActions'
import { KeyTree } from './KeyTree'
import { PrefixField } from './PrefixField'
import { nearestRecordedPoint, pointInTimePhrase } from './pointInTime'
import type { TreeRow } from './prepareTree'
import type { SelectedPoint } from './useSelectedPoint'
import type { useTree } from './useTree'
import { ValueSearch } from './ValueSearch'

export interface KeyTreePanelProps {
  readonly cluster: string
  readonly shown: SelectedPoint
  readonly tree: ReturnType<typeof useTree>
  readonly sort: Sort
  readonly prefix: string
  readonly onPrefix: (prefix: string, entry?: 'push' | 'replace') => void
  readonly selected: KeyName | null
  readonly onSelect: (name: KeyName) => void
}

export function KeyTreePanel(props: KeyTreePanelProps) {
  const { cluster, shown, tree, prefix, onPrefix } = props
  const [active, setActive] = useState<TreeRow | null>(null)
  const [typed, setTyped] = useUrlParam('q')
  const text = typed?.trim() ?? ''
  const base = tree.root.data?.base.prefix ?? prefix
  const search = { cluster, at: shown.at, prefix, text }
  const insteadOfTree =
    useNotRecordedState(cluster, shown, tree.root.error) ??
    (text === '' ? null : (
      <ValueSearch key={JSON.stringify(search)} {...search} selected={props.selected} onSelect={props.onSelect} />
    )) ??
    queryState(tree.root, {
      failed: 'The keys could not be loaded',
      isEmpty: tree.rows.length === 0,
      empty:
        prefix === ''
          ? { title: 'No keys at this time' }
          : {
              title: `No key starts with ${prefix}`,
              children: 'A prefix must match from the first character of the key. Press Ctrl+K to search by name.',
              action: { label: 'Show all keys', onAct: () => onPrefix('') },
            },
    })
  return (
    <Panel
      className="keys-panel"
      title="Keyspace"
      {...(base === '' ? {} : { note: <span className="mono">{base}</span> })}
      actions={
        <>
          <SearchField
            label="Search the values"
            placeholder="Search values"
            value={typed ?? ''}
            onChange={(next) => setTyped(next === '' ? null : next, 'replace')}
          />
          <PrefixField prefix={prefix} onPrefix={onPrefix} />
        </>
      }
      flush
      {...(insteadOfTree === null
        ? { foot: <BranchActions cluster={cluster} row={active} prefix={prefix} at={shown.at} onPrefix={onPrefix} /> }
        : {})}
    >
      {insteadOfTree ?? (
        <KeyTree
          rows={tree.rows}
          stale={tree.stale}
          sort={props.sort}
          selected={props.selected}
          onSelect={props.onSelect}
          onOpen={tree.setOpen}
          onMore={tree.showMore}
          onRetry={tree.retry}
          onActive={setActive}
        />
      )}
    </Panel>
  )
}

/** Returns a notice if the selected time is not recorded. The notice replaces the tree and offers the nearest time. */
function useNotRecordedState(cluster: string, shown: SelectedPoint, error: unknown) {
  const epoch = useCluster(cluster).data?.epoch ?? null
  if (!isNotCovered(error)) return null
  const nearest = nearestRecordedPoint(shown.point, error.nearest, epoch)
  return (
    <EmptyState
      title="Not recorded"
      {...(nearest === null
        ? {}
        : {
            action: {
              label: `Show the nearest recorded time: ${pointInTimePhrase(nearest, serverNowMs())}`,
              onAct: () => shown.set(nearest),
            },
          })}
    >
      {error.detail}
    </EmptyState>
  )
}
