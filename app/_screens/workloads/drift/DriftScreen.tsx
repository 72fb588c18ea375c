'use client'

import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { Headline } from '@/app/_ui/Headline'
import { Pager, usePage } from '@/app/_ui/Pager'
import { Panel } from '@/app/_ui/Panel'
import { SearchField } from '@/app/_ui/SearchField'
import { queryState } from '@/app/_ui/States'
import type { ResponseOf } from '@/lib/contract'
import { driftSentence } from '@/lib/format/driftText'
import { DriftItem } from './DriftItem'
import './drift.css'

const MAX_MANAGERS_NAMED = 8

function headlineOf(found: ResponseOf<'drift'> | undefined, isSearching: boolean) {
  if (found === undefined) return { sentence: 'Drift' }
  if (found.total > 0) return { sentence: driftSentence(found), tone: 'warn' } as const
  if (isSearching) return { sentence: 'No hand edit matches the search' }
  return {
    sentence: driftSentence(found),
    tone: found.isComplete && found.managedObjects > 0 ? 'ok' : 'unknown',
  } as const
}

/** The hand edits that are still in effect on the objects of Helm, Argo CD and Flux. */
export function DriftScreen({ cluster }: ScreenProps) {
  const [search, setSearch] = useUrlParam('q')
  const query = useApi('drift', { cluster, q: search ?? undefined, ...usePage('drift') })
  const { items = [], total = 0, otherManagers = [] } = query.data ?? {}
  const moreManagers = otherManagers.length - MAX_MANAGERS_NAMED
  return (
    <div className="stack">
      <Headline {...headlineOf(query.data, search !== null)} />
      <Panel
        title="Hand edits in effect"
        note="now, newest first"
        actions={
          <SearchField
            label="Search the hand edits"
            placeholder="Object, release or field"
            value={search ?? ''}
            onChange={(text) => setSearch(text || null, 'replace')}
          />
        }
        flush
        foot={
          query.data && (
            <>
              <span className="drift-foot">
                An edit is listed until it is reverted, overwritten or adopted by a release.
                {otherManagers.length > 0 &&
                  ` These clients count as automation: ${otherManagers.slice(0, MAX_MANAGERS_NAMED).join(', ')}${moreManagers > 0 ? ` and ${moreManagers} more` : ''}.`}
              </span>
              <Pager id="drift" total={total} />
            </>
          )
        }
      >
        {queryState(query, {
          failed: 'The drift could not be determined',
          isEmpty: items.length === 0,
          empty: { title: 'No hand edits found' },
        }) ?? (
          <ul className="drift-list">
            {items.map((edit) => (
              <DriftItem
                key={`${edit.key} ${edit.revision} ${edit.manager} ${edit.at} ${edit.fields[0]?.path}`}
                cluster={cluster}
                edit={edit}
              />
            ))}
          </ul>
        )}
      </Panel>
    </div>
  )
}
