'use client'

import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { ExpensiveRequestsPanel } from './ExpensiveRequestsPanel'
import { LogLinesPanel } from './LogLinesPanel'
import { sourcesHeadline } from './prepareLog'
import { SourcesPanel } from './SourcesPanel'
import { StopsPanel } from './StopsPanel'
import './log.css'

/** etcd's own log: why members stopped, which requests are expensive, and the lines themselves. */
export function EtcdLogScreen({ cluster }: { cluster: string }) {
  const { params } = useRange()
  const query = useApi('logSources', { cluster })
  const { data } = query
  if (data === undefined) return queryState(query, { failed: 'The log sources could not be loaded' })
  return (
    <div className="stack">
      <Headline {...sourcesHeadline(data)} />
      {data.items.length === 0 ? (
        <ConnectLog cluster={cluster} members={data.membersWithoutSource} />
      ) : (
        <>
          <StopsPanel cluster={cluster} range={params} />
          <ExpensiveRequestsPanel cluster={cluster} range={params} />
          <LogLinesPanel cluster={cluster} range={params} />
          <SourcesPanel sources={data.items} />
        </>
      )}
    </div>
  )
}

function ConnectLog({ cluster, members }: { cluster: string; members: readonly string[] }) {
  const files = `logs:\n  - member: ${JSON.stringify(members[0] ?? 'etcd-1')}\n    file: /var/log/etcd.log`
  const pods = 'logs:\n  - podSelector: component=etcd'
  return (
    <Panel title="Connect etcd's log">
      <div className="log-details max-w-[76ch] justify-items-start">
        <p>
          The log shows why a member stopped, and which prefix and client cause expensive requests. Tokens, passwords
          and values are not stored.
        </p>
        <p>To follow files, add an entry for each member to this cluster in the configuration file:</p>
        <pre>{files}</pre>
        <CopyButton label="Copy the file setting" text={() => files} />
        <p>
          If the cluster has a <code>kubernetes</code> setting, etcdscope can read the logs of etcd's Pods instead:
        </p>
        <pre>{pods}</pre>
        <CopyButton label="Copy the Pod setting" text={() => pods} />
        <p>
          You can also push lines from Fluent Bit or Vector, or load a saved log with{' '}
          <code>etcdscope import-log FILE --cluster {cluster}</code>.
        </p>
      </div>
    </Panel>
  )
}
