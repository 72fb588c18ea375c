'use client'

import { useSteadyCluster } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'
import { Button, LinkButton } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { screenHref } from '@/lib/contract/plain'
import { sourceName } from '@/lib/format/clusterHealth'
import { ConnectionOutcome } from './ConnectionOutcome'
import './connect.css'

/** Replaces the history screens until the first connection, because empty screens would suggest an idle cluster. */
export function NotConnectedScreen({ cluster: name }: { cluster: string }) {
  const cluster = useSteadyCluster(name)
  const mayTest = useDenialReason('checkConnection') === null
  if (cluster === undefined) return null
  if (cluster.error === null) return <Headline tone="progress" sentence={`Connecting to ${sourceName(cluster)}…`} />
  return (
    <div className="stack">
      <Headline tone="critical" sentence={`Cannot connect to ${sourceName(cluster)}`} reasons={cluster.error} />
      <p className="mid">
        Nothing is recorded for {name} yet. etcdscope keeps retrying, and this page updates when it connects.
      </p>
      {mayTest && <ConnectionTest cluster={name} isEtcd={cluster.source === 'etcd'} />}
    </div>
  )
}

function ConnectionTest({ cluster, isEtcd }: { cluster: string; isEtcd: boolean }) {
  const test = useApi(
    'checkConnection',
    { body: { cluster } },
    {
      // Keep the result when the user moves between screens. Only the button repeats the test.
      staleTime: Number.POSITIVE_INFINITY,
    },
  )
  return (
    <Panel title="Connection test">
      <div className="connect-outcome">
        {queryState(test, { failed: 'The connection could not be tested' }) ??
          (test.data && <ConnectionOutcome result={test.data} />)}
        <div className="flex flex-wrap gap-2">
          <Button icon="check" disabled={test.isFetching} onClick={() => void test.refetch()}>
            Test again
          </Button>
          {isEtcd && <LinkButton href={screenHref(cluster, 'settings/connect')}>Try other settings</LinkButton>}
        </div>
      </div>
    </Panel>
  )
}
