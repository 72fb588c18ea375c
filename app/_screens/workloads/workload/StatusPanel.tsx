'use client'

import { useSharedSearch } from '@/app/_client/useUrlState'
import { Revision, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import type { WorkloadItem } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { shownReason } from '../shownReason'

/** Shows the status that was derived from the stored object, with a link to that revision. */
export function StatusPanel({ cluster, item, endMs }: { cluster: string; item: WorkloadItem; endMs: number }) {
  const shared = useSharedSearch()
  const replicaFields = (['desired', 'current', 'updated', 'ready', 'available'] as const).filter(
    (name) => item[name] !== null,
  )
  return (
    <Panel title="Status">
      <dl className="kv">
        <dt>Health</dt>
        <dd>{[item.health, shownReason(item)].filter(Boolean).join(', ')}</dd>
        <dt>kstatus</dt>
        <dd>
          {item.status}
          {item.reason === null ? '' : `, ${item.reason}`}
        </dd>
        {item.message !== null && (
          <>
            <dt>Message</dt>
            <dd>{item.message}</dd>
          </>
        )}
        <dt>Since</dt>
        <dd>
          <Time value={item.since} nowMs={endMs} />
        </dd>
        {replicaFields.length > 0 && (
          <>
            <dt>Replicas</dt>
            <dd>{replicaFields.map((name) => `${name} ${item[name]}`).join(', ')}</dd>
          </>
        )}
        {item.generation !== null && (
          <>
            <dt>Generation</dt>
            <dd>
              {item.generation}, observed {item.observedGeneration ?? 'none'}
            </dd>
          </>
        )}
        <dt>Revision</dt>
        <dd>
          <a className="link" href={objectHref(cluster, { key: item.key }, { to: item.revision }, shared)}>
            <Revision value={item.revision} />
          </a>
        </dd>
        {item.createdAt !== null && (
          <>
            <dt>Created</dt>
            <dd>
              <Time value={item.createdAt} nowMs={endMs} />
            </dd>
          </>
        )}
      </dl>
    </Panel>
  )
}
