'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { ApiProblem } from '@/app/_client/apiProblem'
import { useCluster } from '@/app/_client/queries'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { LinkButton } from '@/app/_ui/Button'
import { Revision, Time } from '@/app/_ui/Figures'
import { Verdict } from '@/app/_ui/Verdict'
import { compareHref } from '@/lib/contract/plain'
import type { Level } from './keysQueries'
import { MomentControl } from './MomentControl'
import { gapAt } from './prepareMoment'
import { keysSentence } from './prepareVerdict'
import type { ShownMoment } from './useMoment'

interface KeysVerdictProps {
  readonly cluster: string
  readonly shown: ShownMoment
  readonly root: UseQueryResult<Level>
  readonly prefix: string
}

/** Shows the size of the keyspace at the selected point in time, and the control that selects it. */
export function KeysVerdict({ cluster, shown, root, prefix }: KeysVerdictProps) {
  const gap = useGapAt(cluster, shown.revision)
  const uncovered = root.error instanceof ApiProblem && root.error.code === 'NOT_COVERED'
  const sentence =
    root.data !== undefined && !root.isError
      ? keysSentence(root.data, prefix)
      : root.isError
        ? uncovered
          ? 'Not recorded at this time'
          : 'The keyspace could not be loaded'
        : 'Keys'
  return (
    <Verdict
      {...(uncovered ? { tone: 'unknown' as const } : {})}
      sentence={sentence}
      reasons={
        <>
          <AsOf shown={shown} />
          {gap !== null && ` Re-read after a gap: ${gap.fromRevision} to ${gap.toRevision} are not recorded.`}
        </>
      }
      actions={
        <>
          <CompareWith cluster={cluster} shown={shown} prefix={prefix} />
          <MomentControl cluster={cluster} shown={shown} prefix={prefix} />
        </>
      }
    />
  )
}

/** Links to a comparison of the selected point with now. If that point is now, compares from the range start. */
function CompareWith({ cluster, shown, prefix }: { cluster: string; shown: ShownMoment; prefix: string }) {
  const shared = useSharedSearch()
  const ends = shown.moment.kind === 'now' ? { to: 'now' } : { from: shown.at, to: 'now' }
  return (
    <LinkButton href={compareHref(cluster, { prefix, ...ends }, shared)} icon="split">
      Compare with…
    </LinkButton>
  )
}

function AsOf({ shown }: { shown: ShownMoment }) {
  const { moment, revision, writtenAt } = shown
  if (moment.kind === 'now') {
    return (
      <>
        at revision <Revision value={revision} />, now.
      </>
    )
  }
  const time = moment.kind === 'time' ? new Date(moment.ms).toISOString() : writtenAt
  return (
    <>
      as it was
      {revision !== null && (
        <>
          {' '}
          at revision <Revision value={revision} />
        </>
      )}
      {time !== null && (
        <>
          {revision !== null && moment.kind === 'revision' ? ', written ' : ' at '}
          <Time value={time} />
        </>
      )}
      .
    </>
  )
}

function useGapAt(cluster: string, revision: string | null) {
  const known = useCluster(cluster).data
  return known === undefined ? null : gapAt(known, revision)
}
