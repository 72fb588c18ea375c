'use client'

import { isNotCovered } from '@/app/_client/apiProblem'
import { formatCount, plural } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { useCluster } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useHasNoKeys } from '@/app/_client/useContents'
import { useSharedSearch, useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { DataTable } from '@/app/_ui/DataTable'
import { Panel } from '@/app/_ui/Panel'
import { WithSide } from '@/app/_ui/SidePanel'
import { EmptyState, FailedState, LoadingState, StaleNote } from '@/app/_ui/States'
import { alwaysDiffers } from '@/lib/format/compareNoise'
import { notComparedNote } from '@/lib/format/diffNotes'
import { nearestRecordedPoint, pointInTimePhrase } from '../keys/pointInTime'
import type { SelectedPoint } from '../keys/useSelectedPoint'
import { compareColumns } from './compareColumns'
import { EnvironmentDiffPanel } from './EnvironmentDiffPanel'
import { environmentColumns } from './environmentColumns'
import { fieldRowsOf, itemHref, itemId } from './prepareCompare'
import type { KeyComparison } from './useComparison'

interface DifferencesPanelProps {
  readonly cluster: string
  /** The cluster that `to` refers to. */
  readonly other: string
  readonly comparison: KeyComparison
  readonly from: SelectedPoint
  readonly to: SelectedPoint
  readonly prefix: string
  readonly onNoise: (on: boolean) => void
}

/** Lists the keys that differ, in key order. A row opens the difference between the key's two values. */
export function DifferencesPanel(props: DifferencesPanelProps) {
  const { cluster, other, comparison, prefix, onNoise } = props
  const [chosen, setChosen] = useUrlParam('key')
  const { query, items, shown, more } = comparison
  const shared = useSharedSearch()
  const newestEpoch = useCluster(cluster).data?.epoch ?? 1
  const first = query.data?.pages[0]
  const epochs = { from: first?.from.epoch ?? newestEpoch, to: first?.to.epoch ?? newestEpoch, newest: newestEpoch }
  const hidden = items.length - shown.length
  const names = first?.names
  const item = names === undefined ? undefined : shown.find((one) => itemId(one) === chosen)
  const isEmpty = !query.isError && first !== undefined && shown.length === 0 && !more
  const isIncomplete = (hidden === 0 || names !== undefined) && first?.caveats.length !== 0
  const unseen = notComparedIn(query)
  const hasRows = !query.isError && first !== undefined && shown.length > 0
  const paging = {
    label: 'Differences in key order',
    hasMore: more,
    onEnd: () => {
      if (more && !query.isFetching) void query.fetchNextPage()
    },
  }
  return (
    <WithSide
      side={
        names !== undefined && item !== undefined && first !== undefined ? (
          <EnvironmentDiffPanel
            clusters={[cluster, other]}
            names={names}
            item={item}
            between={{ from: first.from.revision, to: first.to.revision, epoch: first.from.epoch }}
            onClose={() => setChosen(null)}
          />
        ) : null
      }
    >
      <Panel
        title="Differences"
        {...(query.isPlaceholderData
          ? { note: <StaleNote>showing the previous comparison while loading</StaleNote> }
          : {})}
        flush
        {...(first === undefined || query.isError ? {} : { foot: <Foot comparison={comparison} hidden={hidden} /> })}
      >
        <CompareError {...props} />
        {!query.isError && first === undefined && <LoadingState />}
        {hasRows && names === undefined && (
          <DataTable
            {...paging}
            id="differences"
            rows={shown}
            columns={compareColumns}
            rowKey={itemId}
            selectedKey={chosen}
            onOpen={(item) => goTo(itemHref(cluster, item, epochs, shared))}
          />
        )}
        {hasRows && names !== undefined && (
          <DataTable
            {...paging}
            id="environments"
            rows={shown.flatMap(fieldRowsOf)}
            columns={environmentColumns(names)}
            rowKey={({ id }) => id}
            selectedKey={chosen}
            onOpen={({ item }) => setChosen(itemId(item), chosen === null ? 'push' : 'replace')}
          />
        )}
        {isEmpty && isIncomplete && <EmptyState title="The recorded history shows no difference" query={query} />}
        {isEmpty && !isIncomplete && (
          <EmptyState
            query={query}
            title={
              unseen !== null
                ? 'The recorded configuration is the same'
                : hidden > 0
                  ? names
                    ? 'The configuration is the same'
                    : 'Only heartbeats and status differ'
                  : `The two ${names ? 'environments' : 'states'} are identical`
            }
            {...(hidden === 0 ? {} : { action: { label: 'Show them', onAct: () => onNoise(true) } })}
          >
            {hidden === 0
              ? `${prefix === '' ? 'Every key' : `Every key under ${prefix}`} has equal content ${names === undefined ? 'at both times, regardless of changes in between' : 'in both, except for what controllers generate'}.`
              : `${plural(hidden, 'difference')} ${names ? alwaysDiffers : 'that do not affect configuration'}.`}
            {unseen !== null && ` ${unseen}`}
          </EmptyState>
        )}
      </Panel>
    </WithSide>
  )
}

/** Explains why the comparison failed. If a time is not recorded, offers the nearest recorded time. */
function CompareError({ cluster, comparison: { query }, from, to }: DifferencesPanelProps) {
  const { epoch = null } = useCluster(cluster).data ?? {}
  const isEmpty = useHasNoKeys(cluster)
  const { error } = query
  if (!query.isError) return null
  if (isEmpty) return <EmptyState title="Connected, no keys yet" />
  if (!isNotCovered(error)) {
    return <FailedState title="The comparison failed" error={error} onRetry={() => void query.refetch()} />
  }
  const [end, label] = error.parameter === 'to' ? [to, 'To'] : [from, 'From']
  const nearest = nearestRecordedPoint(end.point, error.nearest, epoch)
  return (
    <EmptyState
      title={`${label} is not recorded`}
      {...(nearest === null
        ? {}
        : {
            action: {
              label: `Use the nearest recorded time: ${pointInTimePhrase(nearest, serverNowMs())}`,
              onAct: () => end.set(nearest),
            },
          })}
    >
      {error.detail}
    </EmptyState>
  )
}

const notComparedIn = ({ data }: KeyComparison['query']) =>
  notComparedNote(data?.pages.flatMap((page) => page.notCompared ?? []))

function Foot({ comparison: { query, items, more }, hidden }: { comparison: KeyComparison; hidden: number }) {
  const unseen = notComparedIn(query)
  return (
    <>
      <span>
        {more
          ? `${plural(items.length, 'difference')} loaded, ${query.isFetchingNextPage ? 'loading more…' : 'scroll for more'}`
          : 'All differences'}
        {hidden > 0 &&
          `, ${formatCount(hidden)} ${query.data?.pages[0]?.names ? 'expected' : 'heartbeat and status'} hidden`}
        {unseen !== null && `. ${unseen}`}
      </span>
      {more && (
        <Button disabled={query.isFetching} onClick={() => void query.fetchNextPage()}>
          Load more
        </Button>
      )}
    </>
  )
}
