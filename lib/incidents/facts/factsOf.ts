import type { IncidentFact } from '../../contract'
import type { LogKind } from '../../contract/clusters/logKinds'
import { shortenError } from '../../core/text/shortenError'
import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { exactNumber } from '../../format/units'
import type { LeaderChangeInput } from '../../store/store'
import type { MassDeletion } from '../deletions/deletionTracker'
import { certificatesOf } from '../timeline/certificates'
import { datedChangesOf, datedMembershipOf } from '../timeline/datedChanges'
import { episodesOf } from '../timeline/episodes'
import { foreignOwnersOf } from '../timeline/foreignOwners'
import { linesIn, textOf } from '../timeline/logLines'
import { leaderlessSpans, outagesOf } from '../timeline/outages'
import { podExitText } from '../timeline/podExits'
import { stepMs } from '../timeline/sampleGrid'
import type { Signal } from '../timeline/signals'
import type { Timeline } from '../timeline/timeline'
import type { LostLease } from '../witnesses/lostLeases'
import { delayFacts } from './delayFacts'

/**
 * Everything that etcdscope calls observed is created here, from stored rows and without any finding (ADR 0034). A
 * sentence states only what its rows contain, so it stays true whatever else is missing or happens later.
 */

export interface Fact extends TimeSpan, Pick<IncidentFact, 'kind' | 'text'> {
  readonly members: readonly string[]
  readonly lostLease?: LostLease
}

/** A shorter state is a part of an ordinary election or restart. */
const minStateMs = 2_000

export function factsOf(timeline: Timeline, deletions: readonly MassDeletion[]): Fact[] {
  const sources = [logged, delayFacts, states, exits, starts, reported, expiries, changes, rollbacks, leases]
  return [...sources.flatMap((source) => source(timeline)), ...deletions.map(deleted)]
}

const at = (atMs: number): TimeSpan => ({ fromMs: atMs, toMs: atMs })

function fact(kind: Fact['kind'], members: readonly string[], { fromMs, toMs }: TimeSpan, text: string): Fact {
  return { kind, members, fromMs, toMs, text }
}

const alarms: Readonly<Record<string, Fact['kind']>> = { NOSPACE: 'nospace-alarm', CORRUPT: 'corrupt-alarm' }
const alarmText = (name: string) => `etcd reported the ${name} alarm.`

const quotedAs: Partial<Record<LogKind, Fact['kind']>> = {
  fatal: 'fatal-line',
  panic: 'fatal-line',
  'process-exited': 'exit-line',
  signal: 'signal',
  'connection-rejected': 'handshake-rejected',
  'disk-full': 'error-line',
  'too-many-files': 'error-line',
  'quota-exceeded': 'error-line',
  corruption: 'error-line',
  'cluster-mismatch': 'error-line',
  'database-locked': 'error-line',
  'member-removed': 'error-line',
  'clock-drift': 'error-line',
}

function logged({ logLines, span }: Timeline): Fact[] {
  return logLines.flatMap((line) => {
    const { member, atMs, fields } = line
    if (atMs < span.fromMs) return []
    const alarm = line.kind === 'alarm' && alarms[fields.alarm ?? '']
    if (alarm) return fact(alarm, [], at(atMs), alarmText(fields.alarm ?? ''))
    const kind = quotedAs[line.kind]
    // Port probes and health checks close their connections before any handshake.
    if (kind === undefined || (kind === 'handshake-rejected' && !/tls|x509|certificate/.test(fields.error ?? '')))
      return []
    const source = kind === 'exit-line' ? `The service manager of ${member}` : member
    return fact(kind, [member], at(atMs), `${source} logged “${shortenError(textOf(line))}”.`)
  })
}

function states(timeline: Timeline): Fact[] {
  return timeline.histories.flatMap(({ name, memberId, down }) => {
    const unreached = timeline.blindness.filter(({ memberIds }) => memberIds.includes(memberId))
    // Without polls or scrapes of this member, its state is inferred from the log, and partly from the lines that it lacks.
    const isMeasured = (span: TimeSpan) =>
      lengthOf(span) >= minStateMs &&
      (timeline.hasMetrics(span, [name]) || timeline.total('connectError', name, span) > 0)
    return [
      ...[...down, ...unreached]
        .filter(isMeasured)
        .map((span) => fact('no-response', [name], span, `${name} did not respond to status checks.`)),
      ...leaderlessSpans(timeline, name)
        .filter(isMeasured)
        .map((span) => fact('no-leader', [name], span, `${name} followed no current leader.`)),
    ]
  })
}

function exits(timeline: Timeline): Fact[] {
  return outagesOf(timeline).flatMap(({ podExit, members }) =>
    podExit ? fact('pod-exit', members, at(podExit.atMs), `The kubelet reported that ${podExitText(podExit)}.`) : [],
  )
}

function starts(timeline: Timeline): Fact[] {
  const logged = linesIn(timeline, timeline.span, 'starting')
  // A step of the host's clock also moves the reported start, but rarely past the last scrape of the old process.
  const scraped = timeline.histories
    .filter(({ name }) => !logged.some(({ member }) => member === name))
    .flatMap(({ name, lifetimes }) =>
      lifetimes
        .filter(({ startMs }, index) => startMs >= (lifetimes[index - 1]?.lastSeenMs ?? Infinity) - 2 * stepMs)
        .filter(({ startMs, firstSeenMs }) => startMs <= firstSeenMs + timeline.scrapeMs)
        .map(({ startMs }) => ({ member: name, atMs: startMs })),
    )
  return [...logged, ...scraped].map(({ member, atMs }) =>
    fact('process-started', [member], at(atMs), `An etcd process started on ${member}.`),
  )
}

/** Returns the states that etcd or the API server reported to the collector. */
function reported(timeline: Timeline): Fact[] {
  const spansOf = (signal: Signal, member: string, isTrue = (value: number) => value > 0, part?: string) =>
    episodesOf(timeline, member, (step) => isTrue(timeline.at(signal, member, step, part))).map(({ fromMs, toMs }) => {
      const seenMs = timeline.seenAt(signal, fromMs)
      return { fromMs: seenMs, toMs: Math.max(seenMs, toMs) }
    })
  // The log reports an alarm before the next poll does, and both are one occurrence.
  const sinceLogged = (span: TimeSpan, name: string) => {
    const before = { fromMs: span.fromMs - timeline.intervalMs - stepMs, toMs: span.fromMs }
    const line = linesIn(timeline, before, 'alarm').find(({ fields }) => fields.alarm === name)
    return { ...span, fromMs: line?.atMs ?? span.fromMs }
  }
  const alarm = (kind: Fact['kind'], signal: Signal, name: string) =>
    timeline
      .namesOf(signal, 'member')
      .flatMap((member) =>
        spansOf(signal, member).map((span) => fact(kind, [], sinceLogged(span, name), alarmText(name))),
      )
  return [
    ...alarm('nospace-alarm', 'noSpaceAlarm', 'NOSPACE'),
    ...alarm('corrupt-alarm', 'corruptAlarm', 'CORRUPT'),
    ...timeline.members.flatMap((member) =>
      spansOf('hashAgrees', member, (value) => value === 0).map((span) =>
        fact(
          'data-differs',
          [member],
          span,
          `In the last comparison, the data of ${member} and of another member differed.`,
        ),
      ),
    ),
    // Without a majority, the result belongs to no member.
    ...spansOf('hashAgrees', '', (value) => value === 0).map((span) =>
      fact('data-differs', [], span, 'In the last comparison, the members had different data.'),
    ),
    ...timeline
      .namesOf('unstarted', 'member')
      .flatMap((id) =>
        spansOf('unstarted', id, (value) => value >= 0).map((span) =>
          fact('member-unstarted', [id], span, `The member list had the member ${id}, which had not joined yet.`),
        ),
      ),
    ...timeline
      .namesOf('foreignEndpoint', 'peer')
      .flatMap((endpoint) =>
        spansOf('foreignEndpoint', '', undefined, endpoint).map((span) =>
          fact(
            'other-cluster-id',
            foreignOwnersOf(timeline, endpoint, span),
            span,
            `${endpoint} responded with another cluster ID.`,
          ),
        ),
      ),
    ...spansOf('storageFailure', '').map((span) =>
      fact('storage-check-failed', [], span, 'The API server reported that its check of etcd fails.'),
    ),
  ]
}

function expiries(timeline: Timeline): Fact[] {
  return certificatesOf(timeline).flatMap(({ use, member, endpoint, expiryMsAt }) => {
    const owner = member || endpoint
    const subject =
      use === 'own'
        ? "etcdscope's own client certificate"
        : use === 'authority'
          ? `The certificate of the ${endpoint}`
          : `The ${use} certificate of ${owner}`
    const text = `${subject}, as etcdscope last read it, had expired.`
    return episodesOf(timeline, owner, (step) => expiryMsAt(step) <= timeline.timeOf(step)).map((span) =>
      fact('certificate-expired', member ? [member] : [], span, text),
    )
  })
}

function changes(timeline: Timeline): Fact[] {
  return [
    ...datedChangesOf(timeline).flatMap((one) =>
      one.kind === 'membership'
        ? []
        : fact(
            one.kind === 'version' ? 'version-changed' : 'setting-changed',
            one.members,
            at(one.knownMs),
            one.summary,
          ),
    ),
    ...datedMembershipOf(timeline).flatMap(({ member, knownMs: atMs, from, to }) => {
      if (to === null) return fact('member-removed', [member], at(atMs), `Member ${member} was removed.`)
      if (from !== null) return fact('member-promoted', [member], at(atMs), `Member ${member} was promoted to a voter.`)
      return fact('member-added', [member], at(atMs), `Member ${member} appeared in the member list as a ${to}.`)
    }),
  ]
}

const replacementText = (isThroughApi: boolean) =>
  isThroughApi ? 'The API server responded as another Kubernetes cluster.' : 'etcd responded with a new cluster ID.'

function rollbacks({ restores }: Timeline): Fact[] {
  return restores.flatMap(({ atMs, how, fromRevision, toRevision, isThroughApi }) => [
    ...(how === 'replaced' ? [fact('other-cluster-id', [], at(atMs), replacementText(isThroughApi))] : []),
    ...(toRevision < fromRevision
      ? [
          fact(
            'revision-fell',
            [],
            at(atMs),
            `The revision that etcdscope reads fell from ${fromRevision} to ${toRevision}.`,
          ),
        ]
      : []),
  ])
}

function leases({ witnesses }: Timeline): Fact[] {
  return witnesses.lostLeases.map((lostLease) => {
    const how = lostLease.isReleased ? 'released after missed renewals' : 'taken over without a release'
    return { ...fact('lease-lost', [], at(lostLease.atMs), `The Lease ${lostLease.name} was ${how}.`), lostLease }
  })
}

const deleted = (deletion: MassDeletion) =>
  fact(
    'keys-deleted',
    [],
    deletion,
    `At least ${exactNumber(deletion.count)} ${deletion.isKubernetes ? 'objects' : 'keys'} were deleted.`,
  )

/** `atMs` is the time of the line in which the new leader logged the request. */
export const transferFact = ({ fromName, toName }: LeaderChangeInput, atMs: number) =>
  fact(
    'leader-transfer',
    [toName],
    at(atMs),
    `${toName} logged that ${fromName ?? 'the leader'} asked it to take over.`,
  )
