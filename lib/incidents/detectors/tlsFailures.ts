import { listText } from '../../core/text/listText'
import { hullOf, lengthOf, overlaps } from '../../core/time/timeSpan'
import { plural } from '../../format/units'
import { lostLeader } from '../explainedInputs'
import { type Detector, logClue, metricClue, stateClue } from '../finding'
import { episodesOfLines, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, remoteHostOf, type TimelineLogLine, textOf } from '../timeline/logLines'
import { leaderlessSpans } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { trafficDropsOf } from './trafficDrop'

/** Matches only certificate errors. Other errors, such as EOF, also come from port scans and TCP health checks. */
const certificateError = /x509|certificate|tls: .{0,100}does not match/i
const minLines = 3

/**
 * Finds periods of TLS errors. Older etcd versions do not log whether a peer or a client was rejected. In that case,
 * the errors are attributed to peers if a member had no leader at the time.
 */
function failuresOf(timeline: Timeline) {
  const lines = linesIn(timeline, timeline.span, 'connection-rejected', 'peer-unhealthy').filter((line) =>
    certificateError.test(textOf(line)),
  )
  return episodesOfLines(lines, 30_000)
    .filter((episode) => episode.lines.length >= minLines)
    .map((episode) => {
      const excluded = timeline.members.filter((member) =>
        leaderlessSpans(timeline, member).some((span) => lengthOf(span) >= stepMs && overlaps(span, episode)),
      )
      const isPeer = episode.lines.some(
        ({ kind, fields: { endpoint } }) =>
          kind === 'peer-unhealthy' || endpoint === 'peer' || (endpoint === undefined && excluded.length > 0),
      )
      const line = episode.lines.find((one) => /x509/.test(textOf(one))) ?? episode.lines[0]
      const opens = lengthOf(episode) >= 10_000 ? ('warning' as const) : null
      return { ...episode, excluded, isPeer, line, opens, error: line?.fields.error?.slice(0, 200) ?? 'see the log' }
    })
}

/** Both ends log a failed handshake. Returns the only member that is an end of every failing link, if there is one. */
function commonEndOf({ histories }: Timeline, lines: readonly TimelineLogLine[]): string[] {
  const probes = lines.filter(({ fields }) => fields.peer !== undefined)
  // With a single log, every known link ends at the member that wrote it.
  if (probes.length === 0 || new Set(lines.map(({ member }) => member)).size < 2) return []
  const ends = histories.filter(({ name, memberId }) =>
    probes.every(({ member, fields }) => member === name || fields.peer === memberId),
  )
  return ends.length === 1 ? ends.map(({ name }) => name) : []
}

export const peerTls: Detector = {
  kind: 'peer-tls',
  rivals: [
    'a bad certificate on the host at the other end',
    'The remote address of the rejected connections identifies that host.',
  ],
  slowsClients: 'indirectly',
  electionCause: 'peer-tls',
  explains: [lostLeader],
  quietWhen: {},
  isChronic: true,
  detect: (timeline) =>
    failuresOf(timeline)
      .filter(({ isPeer }) => isPeer)
      .map(({ lines, excluded, line, error, isPeer, ...episode }) => {
        const unreachable = timeline.histories
          .filter(({ down }) => down.some((span) => overlaps(span, episode) && lengthOf(span) >= sustainedMs))
          .map(({ name }) => name)
        const affected = [commonEndOf(timeline, lines), excluded, unreachable].find(({ length }) => length > 0)
        const members = affected ?? episode.members
        return {
          ...episode,
          members,
          title: `Peer TLS fails for ${listText(members)}`,
          summary: `Peer connections of ${listText(members)} fail in the TLS handshake: ${error}.`,
          nextStep: `Check the expiry date, the CA and the names of every member's peer certificate with \`openssl x509 -text\`, starting with ${listText(members)}. Do not restart another member before that. Open connections outlive an invalid certificate, so a restart can cost the quorum.`,
          clues: [logClue(0.85, line), excluded.length > 0 && stateClue(0.11, `${listText(excluded)} had no leader.`)],
        }
      }),
}

export const clientTls: Detector = {
  kind: 'client-tls',
  rivals: null,
  slowsClients: 'never',
  electionCause: null,
  explains: [],
  quietWhen: {},
  isChronic: true,
  unprobedImpact: (names) => `Some clients could not connect to ${names}.`,
  detect: (timeline) =>
    failuresOf(timeline)
      .filter(({ isPeer }) => !isPeer)
      .map(({ lines, excluded, line, error, isPeer, ...episode }) => {
        const client = heaviest(lines, remoteHostOf)
        const drop = trafficDropsOf(timeline).find(
          (one) => overlaps(one, episode) && Math.abs(one.fromMs - episode.fromMs) <= 60_000,
        )
        return {
          ...episode,
          ...(drop && { ...hullOf([episode, drop]), opens: 'critical' as const }),
          client,
          holdMs: 30_000,
          title: `Client TLS fails on ${listText(episode.members)}`,
          summary: `At least ${plural(lines.length, 'client connection')} to ${listText(episode.members)} failed in the TLS handshake${client ? `, mostly from ${client}` : ''}: ${error}.`,
          nextStep:
            "Check the expiry date and the CA of the client's certificate and of etcd's server certificate with `openssl x509 -text`.",
          clues: [logClue(0.75, line), drop !== undefined && metricClue(0.15, drop.signal, drop.text)],
        }
      }),
}
