'use client'

import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { Status, StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { WorkloadResponse } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

type Autoscaler = NonNullable<WorkloadResponse['autoscaler']>

const count = (value: number | null) => value ?? 'not set'

function stateOf({ blind, atLimit, desired, min }: Autoscaler): [StatusTone, string] {
  if (blind) return ['warn', 'cannot read its metrics']
  if (atLimit) return ['warn', 'at its limit']
  return desired === 0 && min !== 0 ? ['unknown', 'not active'] : ['ok', 'within its limits']
}

export function AutoscalerPanel({ cluster, autoscaler }: { cluster: string; autoscaler: Autoscaler }) {
  const shared = useSharedSearch()
  const { message } = autoscaler
  const [tone, state] = stateOf(autoscaler)
  return (
    <Panel
      title="Autoscaler"
      note={<a href={objectHref(cluster, { key: autoscaler.key }, {}, shared)}>{autoscaler.name}</a>}
    >
      <dl className="kv">
        <dt>State</dt>
        <dd>
          <Status tone={tone}>{state}</Status>
        </dd>
        <dt>Desired</dt>
        <dd>
          {count(autoscaler.desired)} replicas, currently {count(autoscaler.current)}
        </dd>
        <dt>Between</dt>
        <dd>
          {count(autoscaler.min)} and {count(autoscaler.max)}
        </dd>
        {message !== null && (
          <>
            <dt>Message</dt>
            <dd>{message}</dd>
          </>
        )}
      </dl>
    </Panel>
  )
}

const volumeTone = (status: WorkloadResponse['volumes'][number]['status']): StatusTone =>
  status === 'Current' ? 'ok' : status === 'Failed' ? 'critical' : status === 'Unknown' ? 'unknown' : 'warn'

export function VolumesPanel({ cluster, volumes }: { cluster: string; volumes: WorkloadResponse['volumes'] }) {
  const shared = useSharedSearch()
  return (
    <Panel title="Volumes" note={`${volumes.length} claimed`} flush>
      <ul className="note-list">
        {volumes.map((volume) => (
          <li key={volume.key}>
            <StatusMark tone={volumeTone(volume.status)} />
            <div>
              <b>
                <a href={objectHref(cluster, { key: volume.key }, {}, shared)}>{volume.claim}</a>
              </b>
              <small>
                {[volume.phase, volume.reason].filter((part) => part !== null).join(', ') || volume.status}
                {volume.pods.length > 0 && `; mounted by ${volume.pods.join(', ')}`}
              </small>
            </div>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
