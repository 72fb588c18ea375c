'use client'

import { useCluster } from '@/app/_client/queries'
import { UnknownCluster } from '@/app/_screens/UnknownCluster'
import { Revision, Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { LoadingState } from '@/app/_ui/States'
import { recordedSince } from '@/lib/format/clusterStatus'
import { CoveragePanel } from './CoveragePanel'
import { NoHistoryPanel } from './NoHistoryPanel'
import { coverageHeadline } from './prepareRecord'
import { VerifyPanel } from './VerifyPanel'
import './record.css'

/** Shows what is recorded and what is missing, and verifies that the history was not altered. */
export function RecordScreen({ cluster: name }: { cluster: string }) {
  const { data: cluster, unknown } = useCluster(name)
  if (unknown) return <UnknownCluster name={name} />
  if (cluster === undefined) return <LoadingState />
  const { tone, sentence } = coverageHeadline(cluster)
  const since = recordedSince(cluster)
  const [oldest] = cluster.coverage
  return (
    <div className="stack">
      <Headline
        tone={tone}
        sentence={sentence}
        reasons={
          oldest === undefined ? undefined : (
            <>
              Revision <Revision value={oldest.fromRevision} /> to <Revision value={cluster.storedRevision} />
              {since !== null && (
                <>
                  , since <Time value={since} as="moment" />
                </>
              )}
              .
            </>
          )
        }
      />
      {oldest === undefined ? (
        <NoHistoryPanel cluster={cluster} />
      ) : (
        <>
          <VerifyPanel cluster={name} />
          <CoveragePanel cluster={cluster} />
        </>
      )}
    </div>
  )
}
