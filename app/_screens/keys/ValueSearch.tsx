'use client'

import { problemMessage } from '@/app/_client/apiProblem'
import { keyText, showKey, showLine } from '@/app/_client/keyName'
import { Button } from '@/app/_ui/Button'
import { type Column, DataTable } from '@/app/_ui/DataTable'
import { queryState } from '@/app/_ui/States'
import type { KeyName } from '@/lib/contract'
import { uncertainKeyMeaning } from '@/lib/format/estimatedTime'
import { plural } from '@/lib/format/units'
import { useValueSearch } from './useValueSearch'

type Hit = ReturnType<typeof useValueSearch>['hits'][number]

interface ValueSearchProps {
  readonly cluster: string
  readonly at: string
  readonly prefix: string
  readonly text: string
  readonly selected: KeyName | null
  readonly onSelect: (name: KeyName) => void
}

/** Lists the keys whose value has a text, each with the line that matched. */
export function ValueSearch({ cluster, at, prefix, text, selected, onSelect }: ValueSearchProps) {
  const { query, hits, searched, isSearching, showMore } = useValueSearch({ cluster, at, prefix, q: text })
  const state = queryState(query, {
    failed: 'The values could not be searched',
    isEmpty: hits.length === 0 && !query.hasNextPage,
    empty: { title: `No value contains “${text}”` },
  })
  const found = `${plural(hits.length, 'match', 'matches')} in ${plural(searched, 'key')}`
  return (
    <>
      {state ??
        (hits.length > 0 && (
          <DataTable
            id="value-search"
            label="Keys with this text"
            rows={hits}
            columns={columns}
            rowKey={keyText}
            selectedKey={selected && keyText(selected)}
            onOpen={onSelect}
            hasMore={query.hasNextPage}
            twoLines
          />
        ))}
      {query.data !== undefined && (
        <div className="panel-foot value-search-foot">
          <span role="status">
            {found}.{isSearching && ' Searching…'}
            {query.isError && !isSearching && ` The search stopped: ${problemMessage(query.error)}`}
          </span>
          {!isSearching && query.hasNextPage && (
            <Button onClick={query.isError ? () => void query.fetchNextPage() : showMore}>Search the other keys</Button>
          )}
          {!isSearching && at === 'now' && <Button onClick={() => void query.refetch()}>Search again</Button>}
        </div>
      )}
    </>
  )
}

const columns: readonly Column<Hit>[] = [
  {
    id: 'key',
    head: 'Key and matching line',
    narrow: 'title',
    width: 'minmax(0, 1fr)',
    text: (hit) => showKey(hit).text,
    cell: (hit) => (
      <span className="value-hit">
        <span className="key-name">
          <code title={showKey(hit).text}>{showKey(hit).text}</code>
          {hit.uncertain && (
            <span className="key-lease" title={uncertainKeyMeaning}>
              uncertain
            </span>
          )}
          {hit.unknown && (
            <span className="key-lease" title="Retention removed the version at this time.">
              earlier version
            </span>
          )}
        </span>
        <code title={showLine(hit.match ?? '')}>{showLine(hit.match ?? '')}</code>
      </span>
    ),
  },
]
