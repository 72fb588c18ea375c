import { formatBytes, formatDuration, formatShare } from '@/app/_client/format'
import type { Column } from '@/app/_ui/DataTable'
import { Bytes, Revision, Time } from '@/app/_ui/Figures'
import { QuotaBar } from '@/app/_ui/QuotaBar'
import { Status } from '@/app/_ui/StatusMark'
import { quotaLevel } from '@/lib/core/cluster/limits'
import { memberName } from '@/lib/core/cluster/memberName'
import { missingQuotaLabel } from '@/lib/format/clusterStatus'
import { factsOfSilent } from '@/lib/format/recovery/lastKnown'
import { ToolLinks } from '../ToolLinks'
import { warnThresholdSeconds } from './memberMetrics'
import type { MemberRow } from './prepareMembers'
import { VersionCell } from './VersionCell'

const Missing = ({ label = 'unknown' }: { label?: string }) => <span className="dim">{label}</span>

/** The value of a member that is silent. The line below the table has its time. */
function LastKnown({ value }: { value: string | null | undefined }) {
  if (value == null) return <Missing />
  return (
    <span className="dim">
      {value}
      <small>last known</small>
    </span>
  )
}

function Seconds({ value, warn }: { value: number | null; warn: number }) {
  if (value === null) return <Missing label="none" />
  return (
    <span className={value >= warn ? 'tone-warn strong' : undefined} title={`${(value * 1000).toFixed(3)} ms`}>
      {formatDuration(value * 1000)}
    </span>
  )
}

function latencyColumn(
  id: string,
  head: string,
  hint: string,
  warn: number,
  value: (row: MemberRow) => number | null,
): Column<MemberRow> {
  return {
    id,
    head,
    hint: `${hint} 99% of them were faster than this.`,
    align: 'end',
    width: 'minmax(78px, 0.8fr)',
    sort: value,
    cell: (row) => <Seconds value={value(row)} warn={warn} />,
  }
}

/** `nowMs` is used to show how long the current leader has been the leader. */
export function memberColumns(nowMs: number): readonly Column<MemberRow>[] {
  return [
    {
      id: 'member',
      narrow: 'title',
      head: 'Member',
      width: 'minmax(112px, 1.4fr)',
      sort: ({ member }) => memberName(member),
      cell: ({ member, role, since }) => (
        <>
          <b className="mono" title={[member.id, ...member.clientUrls].join('\n')}>
            {memberName(member)}
          </b>
          <small className={role === 'down' || role === 'no leader' ? 'tone-critical' : undefined}>
            {role === 'leader' ? <b>leader</b> : role}
            {since !== null && (
              <>
                , <Time value={since} as="ago" nowMs={nowMs} />
              </>
            )}
          </small>
        </>
      ),
    },
    {
      id: 'latency',
      head: 'Latency',
      align: 'end',
      width: 'minmax(64px, 0.7fr)',
      sort: ({ member }) => latencyOf(member),
      cell: ({ member }) => <Latency member={member} />,
    },
    {
      id: 'lag',
      head: 'Raft lag',
      hint: 'How many log entries the member is behind the newest.',
      align: 'end',
      width: 'minmax(64px, 0.7fr)',
      sort: ({ raftLag }) => raftLag,
      cell: ({ raftLag, applyLag, member }) =>
        raftLag === null ? (
          <Missing />
        ) : (
          <span title={`raft index ${member.raftIndex ?? ''}, ${applyLag ?? 0n} not yet applied`}>
            {raftLag.toLocaleString('en-US')}
          </span>
        ),
    },
    latencyColumn(
      'fsync',
      'fsync p99',
      'The time of a write to the log on disk.',
      warnThresholdSeconds.fsync,
      (row) => row.fsyncSeconds,
    ),
    latencyColumn(
      'commit',
      'Commit p99',
      'The time of a write to the database file.',
      warnThresholdSeconds.commit,
      (row) => row.commitSeconds,
    ),
    latencyColumn(
      'rtt',
      'RTT p99',
      'The time of a round trip to another member.',
      warnThresholdSeconds.roundTrip,
      (row) => row.roundTripSeconds,
    ),
    {
      id: 'db',
      head: 'Database / quota',
      width: 'minmax(172px, 1.5fr)',
      sort: ({ member }) => member.dbSizeBytes,
      cell: ({ member }) => <Database member={member} />,
    },
    {
      id: 'version',
      head: 'Version',
      width: 'minmax(74px, 0.8fr)',
      sort: ({ member }) => member.version,
      cell: ({ member }) =>
        member.version === null ? (
          <LastKnown value={factsOfSilent(member)?.version} />
        ) : (
          <VersionCell member={member} nowMs={nowMs} />
        ),
    },
    {
      id: 'hash',
      head: 'Consistency',
      hint: 'Whether the member has the same data as the others.',
      width: 'minmax(90px, 1fr)',
      text: ({ member }) => member.hash?.value ?? '',
      cell: ({ member, role }) => (role === 'down' ? <Missing /> : <Consistency member={member} />),
    },
    {
      id: 'alarms',
      head: 'Alarms',
      optional: true,
      width: 'minmax(84px, 0.7fr)',
      sort: ({ alarms }) => alarms?.join(' ') ?? null,
      cell: ({ alarms }) =>
        alarms === null ? (
          <Missing />
        ) : alarms.length === 0 ? (
          <Missing label="none" />
        ) : (
          <Status tone="critical">{alarms.join(', ')}</Status>
        ),
    },
  ]
}

/** Prefers the read latency, because that is what the member's clients experience. */
const latencyOf = (member: MemberRow['member']) => member.readLatencyMs ?? member.latencyMs

function Latency({ member }: { member: MemberRow['member'] }) {
  const { readLatencyMs, healthy, observed, degraded } = member
  const latencyMs = latencyOf(member)
  return (
    <span
      title={readLatencyMs === null ? 'Round trip of the last Status call' : 'Median of the recent linearizable reads'}
    >
      {latencyMs === null ? <Missing label="none" /> : formatDuration(latencyMs)}
      {degraded && <small className="tone-warn">degraded</small>}
      {!healthy && observed && latencyMs !== null && <small className="tone-critical">not healthy</small>}
    </span>
  )
}

const shareOf = (member: MemberRow['member']) =>
  member.dbSizeBytes === null || member.quotaBytes === null || member.quotaBytes === 0
    ? null
    : member.dbSizeBytes / member.quotaBytes

/** Shows the file size, the bytes in use and the share of the quota. */
function Database({ member }: { member: MemberRow['member'] }) {
  const { dbSizeBytes, dbSizeInUseBytes, quotaBytes } = member
  if (dbSizeBytes === null) {
    const lastBytes = factsOfSilent(member)?.dbSizeBytes
    return <LastKnown value={lastBytes == null ? null : formatBytes(lastBytes)} />
  }
  const share = shareOf(member)
  const tone = quotaLevel(share ?? 0)
  return (
    <span className="database-cell">
      <span>
        <Bytes value={dbSizeBytes} />
        {dbSizeInUseBytes !== null && <span className="dim">, {formatBytes(dbSizeInUseBytes)} in use</span>}
      </span>
      <span>
        <QuotaBar inUseBytes={dbSizeInUseBytes} sizeBytes={dbSizeBytes} quotaBytes={quotaBytes} tone={tone} />
        <small>
          {share === null || quotaBytes === null
            ? missingQuotaLabel(member)
            : `${formatShare(share)} of ${formatBytes(quotaBytes)}`}
        </small>
      </span>
    </span>
  )
}

/** Shows whether a member's data matches the others: by hash if etcdscope has etcd's root role, or else by revision. */
function Consistency({ member }: { member: MemberRow['member'] }) {
  const { agrees, isDisputed, difference, hash, observed } = member
  if ((agrees === null && !isDisputed) || (agrees && observed === false)) return <Missing label="not compared" />
  const title =
    hash === null ? 'same raft entries, same revision' : `hash ${hash.value}, compacted at ${hash.compactRevision}`
  return (
    <span title={difference ?? title}>
      <Status tone={agrees ? 'ok' : isDisputed ? 'warn' : 'critical'}>
        {agrees ? 'OK' : isDisputed ? 'Undecided' : 'Differs'}
      </Status>
      <small>
        {hash === null || hash.agrees !== agrees ? (
          'by revision'
        ) : (
          <>
            hash at <Revision value={hash.revision} />
          </>
        )}
      </small>
    </span>
  )
}

export const linksColumn = (cluster: string): Column<MemberRow> => ({
  id: 'links',
  head: 'Links',
  width: 'minmax(110px, 1fr)',
  narrow: 'line',
  cell: ({ member }) => (
    <span className="member-links">
      <ToolLinks cluster={cluster} use="members" values={{ name: member.name }} className="link" />
    </span>
  ),
})
