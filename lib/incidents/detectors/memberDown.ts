import { listText } from '../../core/text/listText'
import { lengthOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Detector, type Finder, metricClue, type SharedFault, type Suspicion, stateClue } from '../finding'
import { networkOutage } from '../silence'
import { refusing } from '../timeline/blindness'
import { type Certificate, expiredFor } from '../timeline/certificates'
import { sustainedMs } from '../timeline/episodes'
import { severityOfOutage } from '../timeline/maintenance'
import { sameStartMs } from '../timeline/memberHistory'
import {
  failedFirst,
  isPolled,
  type MemberOutage,
  outagesOf,
  receivingPeers,
  unreachableAfterRestart,
} from '../timeline/outages'
import { variesLessThan } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'

/** What the member's status said at the time. */
const connectErrors: Readonly<Record<string, string>> = {
  tls: 'The TLS handshake of etcdscope failed.',
  dns: 'Its host name could not be resolved.',
  refused: 'Connections to its client port were refused, so its host was probably up.',
}
const refusedScrape = 'Connections to its metrics port were refused, so its host was probably up.'

const describeTls = (expired: Certificate['use'] | undefined) => (names: string) => {
  const failure = `etcdscope cannot complete a TLS handshake with ${names}.`
  const certificate = {
    server: 'the server certificate',
    own: "etcdscope's client certificate",
    authority: 'the CA',
    peer: '',
  }
  return expired === undefined
    ? {
        title: `TLS to ${names} fails`,
        suspectedTitle: `TLS to ${names} fails, possibly because of its certificate`,
        summary: `${failure} Its server certificate may be invalid.`,
        nextStep:
          'Check the expiry date, the CA and the names of both certificates with `openssl x509 -text -in FILE`.',
      }
    : {
        title: `TLS to ${names} fails, because ${certificate[expired]} has expired`,
        summary: `${failure} When it was last seen, ${certificate[expired]} had expired.`,
        nextStep: `Renew ${certificate[expired]}. etcd and etcdscope load a renewed certificate from its file.`,
      }
}

function tlsFailure(member: string, expired: Certificate['use'] | undefined) {
  const describe = describeTls(expired)
  return {
    ...describe(member),
    kind: 'client-tls' as const,
    ...(expired !== undefined && { suspectedTitle: undefined }),
    rivals: [
      'an invalid client certificate of etcdscope',
      "Run `etcdctl endpoint health` with another client's certificate.",
    ] as const,
    shared: { fault: `tls ${expired}`, describe },
  }
}

const sharedSilence = (hasEnded: boolean): SharedFault => ({
  fault: hasEnded ? 'ended' : 'silent',
  describe: (names) => ({
    title: `${names} down`,
    suspectedTitle: `${names} down, possibly ${hasEnded ? 'crashed or stopped' : 'crashed, stopped, paused or cut off'}`,
    summary: `${names} did not respond at the same time. They may have crashed.`,
    nextStep: `Check that etcd runs on ${names}, and what their hosts share. Read the last lines of their logs.`,
  }),
})

const sharedBlockage: SharedFault = {
  fault: 'client port',
  describe: (names) => ({
    title: `${names} are unreachable for clients`,
    suspectedTitle: `${names} are possibly unreachable for clients`,
    summary: `${names} did not respond to etcdscope, but they still work with their peers.`,
    nextStep: `Check the firewall, the server certificates and the open connections on the client ports of ${names}.`,
  }),
}

export const memberDown: Detector = {
  kind: 'member-down',
  rivals: ['a deliberate stop, a paused process or a network outage', 'Its log tells them apart.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: { processStart: variesLessThan(sameStartMs / 1000) },
  effectOf: [
    'member-crash',
    'member-stopped',
    'restart-loop',
    'failed-start',
    'cpu-starvation',
    'defragmentation',
    'disk-full',
    'fd-exhaustion',
    'client-tls',
    'corruption',
    'data-loss',
    'never-formed',
    'membership-change',
    'cluster-mismatch',
    'peer-tls',
    'restore',
    'apply-stall',
  ],
  detect: (timeline) =>
    outagesOf(timeline)
      .filter((outage) => outage.end === 'restarted' || lengthOf(outage) >= stepMs)
      .filter((outage) => unreachableAfterRestart(timeline, outage) === undefined)
      .map((outage) => suspicionOf(timeline, outage)),
}

/** The end of the old process does not explain why the new one serves nobody. */
export const downAfterRestart: Finder = {
  kind: 'member-down',
  quietWhen: {},
  effectOf: memberDown.effectOf?.filter((kind) => kind !== 'member-stopped' && kind !== 'member-crash') ?? [],
  detect: (timeline) =>
    outagesOf(timeline)
      .filter((outage) => unreachableAfterRestart(timeline, outage) !== undefined)
      .map((outage) => suspicionOf(timeline, outage)),
}

function suspicionOf(timeline: Timeline, outage: MemberOutage): Suspicion {
  const { member, end } = outage
  const duration = formatDuration(lengthOf(outage))
  const unreachable = unreachableAfterRestart(timeline, outage) ?? (end === 'restarted' ? undefined : outage)
  const receivers = unreachable ? receivingPeers(timeline, member, unreachable) : []
  const middleMs = (outage.fromMs + outage.toMs) / 2
  const mayBeBlind =
    isPolled(timeline, member) &&
    timeline.othersThan(member).every((other) => timeline.stateAt(other, middleMs) === 'down') &&
    failedFirst(timeline, middleMs).length + refusing(timeline, timeline.members, outage).length === 0
  // Scrapes are too far apart for their errors to cover half of a short outage.
  const minErrorMs = isPolled(timeline, member) ? lengthOf(outage) / 2 : 0
  const reasons = timeline
    .namesOf('connectError', 'peer')
    .filter((one) => timeline.total('connectError', member, outage, one) * 1_000 >= Math.max(1, minErrorMs))
  const hasEnded = end === 'restarted' || reasons[0] === 'refused'
  const isScrapeRefused = reasons[0] === 'refused' && !isPolled(timeline, member)
  const error = isScrapeRefused ? refusedScrape : connectErrors[reasons[0] ?? '']
  return {
    ...outage,
    opens:
      timeline.members.length === 1 && lengthOf(outage) >= sustainedMs
        ? 'critical'
        : severityOfOutage(timeline, outage),
    title: receivers.length > 0 ? `${member} is unreachable for clients` : `${member} down`,
    suspectedTitle:
      receivers.length > 0
        ? `${member} is possibly unreachable for clients`
        : `${member} down, possibly ${hasEnded ? 'crashed or stopped' : 'crashed, stopped, paused or cut off'}`,
    summary:
      end === 'restarted' && receivers.length === 0
        ? `${member} was down${lengthOf(outage) > 0 ? ` for ${duration}` : ''} and then restarted. It may have crashed.`
        : receivers.length > 0
          ? `${member} did not respond to etcdscope for ${duration}, but it still works with its peers.`
          : `${member} did not respond for ${duration}. It may have crashed.`,
    nextStep:
      receivers.length > 0
        ? `Check the firewall, the server certificate and the open connections on the client port of ${member}.`
        : `Check that the host of ${member} is up and that etcd is running. Read the last lines of its log.`,
    stepKind: receivers.length > 0 ? 'client port' : undefined,
    shared: receivers.length > 0 ? sharedBlockage : sharedSilence(hasEnded),
    clues: [
      lengthOf(outage) > 0 && stateClue(0.6, `${member} did not respond for ${duration}.`),
      end === 'restarted' &&
        metricClue(lengthOf(outage) > 0 ? 0.1 : 0.6, 'processStart', `A new process started on ${member}.`),
      receivers.length > 0 &&
        metricClue(-0.05, 'peerBytes', `${listText(receivers)} kept receiving Raft messages from ${member}.`),
      mayBeBlind &&
        timeline.members.length > 1 &&
        end !== 'restarted' &&
        stateClue(-0.15, 'No other member responded either. etcdscope itself may have been cut off.'),
      error !== undefined && metricClue(0.05, 'connectError', error),
    ],
    ...(hasEnded && {
      rivals: ['a deliberate stop or a start that fails', 'Its log tells them apart.'] as const,
    }),
    ...(receivers.length > 0 && {
      rivals: ['a fault that affects only etcdscope', "Run `etcdctl endpoint health` on a client's host."] as const,
    }),
    ...(reasons[0] === 'tls' && tlsFailure(member, expiredFor(timeline, member, middleMs)?.use)),
    ...networkOutage(timeline, member, [outage]),
  }
}
