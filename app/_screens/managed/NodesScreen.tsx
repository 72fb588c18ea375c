'use client'

import dynamic from 'next/dynamic'
import { RecordedState } from '@/app/_client/freshness'
import { useSteadyCluster } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Pager, usePage } from '@/app/_ui/Pager'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import { nodesInput, objectHref } from '@/lib/contract/plain'
import { hasFailingStorage } from '@/lib/format/clusterHealth'
import { AdvicePanel } from '../members/AdvicePanel'
import { RecoveryPanel } from '../members/RecoveryPanel'
import { nodesStatus, useNodes } from './nodes'

const PrometheusLeaders = dynamic(async () => (await import('./PrometheusLeaders')).PrometheusLeaders, { ssr: false })

/** Replaces the Members screen if the source is the API server, which does not expose etcd's members. */
export function NodesScreen({ cluster }: { cluster: string }) {
  const prometheus = useSteadyCluster(cluster)?.prometheus
  const mayRecover = useDenialReason('recovery') === null
  return (
    <div className="stack">
      {/* Without members, only the API server's own report tells an outage from a lost connection. */}
      {mayRecover && <RecoveryPanel cluster={cluster} isNeeded={hasFailingStorage} />}
      <RecordedState cluster={cluster} input={nodesInput}>
        <Nodes cluster={cluster} />
      </RecordedState>
      <AdvicePanel cluster={cluster} members={[]} />
      <p className="mid">
        If etcd runs in Pods, connecting again adds its members. That needs get and create on pods/portforward. etcd's
        log needs get on pods/log, and a Prometheus in the cluster needs get on services/proxy.
      </p>
      {prometheus !== undefined && <PrometheusLeaders cluster={cluster} members={prometheus.members} />}
    </div>
  )
}

function Nodes({ cluster }: { cluster: string }) {
  const { offset, limit } = usePage('nodes')
  const query = useNodes(cluster, limit, true, offset)
  const shared = useSharedSearch()
  const { data } = query
  if (data === undefined) return queryState(query, { failed: 'The Nodes could not be loaded' })
  if (data.total === 0) {
    const reasons = 'The cluster has none, or they are outside the recorded scope or your permissions.'
    return <Headline tone="unknown" sentence="No Nodes are recorded" reasons={reasons} />
  }
  const { tone, value, detail } = nodesStatus(data)
  return (
    <div className="stack">
      <Headline tone={tone} sentence={`Nodes: ${value}`} reasons={detail || undefined} />
      <Panel title="Nodes" foot={<Pager id="nodes" total={data.total} />} flush>
        <div className="overflow-x-auto">
          <table className="plain-table">
            <thead>
              <tr>
                <th>Node</th>
                <th>Status</th>
                <th>Since</th>
                <th>Created</th>
                <th>Message</th>
              </tr>
            </thead>
            <tbody>
              {data.items.map(({ key, name, status, message, healthSince, healthSinceIsBound, createdAt }) => (
                <tr key={key}>
                  <td>
                    <a className="link" href={objectHref(cluster, { key }, {}, shared)}>
                      {name}
                    </a>
                  </td>
                  <td>
                    <Status tone={status === 'Current' ? 'ok' : status === 'Unknown' ? 'unknown' : 'warn'}>
                      {status === 'Current'
                        ? 'Ready'
                        : status === 'Terminating' || status === 'Unknown'
                          ? status
                          : 'NotReady'}
                    </Status>
                  </td>
                  <td className="mid">{healthSinceIsBound ? 'Before the recording' : <Time value={healthSince} />}</td>
                  <td className="mid">{createdAt !== null && <Time value={createdAt} />}</td>
                  <td className="mid">{status !== 'Current' && message}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      </Panel>
    </div>
  )
}
