import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { shortenError } from '../../core/text/shortenError'
import { contains, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { plural } from '../../format/units'
import { lostLeader } from '../explainedInputs'
import { convincingScore, type Detector, type Finder, logClue, metricClue, type Suspicion, stateClue } from '../finding'
import { episodesOfLines, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, remoteHostOf, type TimelineLogLine, textOf } from '../timeline/logLines'
import { leaderlessSpans, outagesOf, unservedAfterStart } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { networkErrorOf } from './memberIsolated'
import { tlsAdvice } from './tlsAdvice'
import { trafficDropsOf } from './trafficDrop'

/** Matches only certificate errors. Other errors, such as EOF, also come from port scans and TCP health checks. */
const certificateError = /x509|certificate|tls: .{0,100}does not match/i
const minLines = 3
/** A health check or a scan presents no certificate. A member or a client that has lost its trust does. */
const anonymous = /didn't provide a certificate/
/** A member that is rejected dials again ten times a second, so it causes this many lines in `redialMs`. */
const minRedials = 10
const redialMs = 2_000

const certificateErrorsOf = (timeline: Timeline, kind: 'connection-rejected' | 'peer-unhealthy') =>
  linesIn(timeline, timeline.span, kind).filter((line) => certificateError.test(textOf(line)))

function episodesOfErrors(lines: readonly TimelineLogLine[]) {
  return episodesOfLines(lines, 30_000)
    .filter((episode) => episode.lines.length >= minLines)
    .map((episode) => {
      const named = episode.lines.filter((one) => !anonymous.test(textOf(one)))
      const line = named.find((one) => /x509/.test(textOf(one))) ?? named[0] ?? episode.lines[0]
      const opens = lengthOf(episode) >= 10_000 ? ('warning' as const) : null
      return { ...episode, line, opens, error: shortenError(line?.fields.error ?? 'see the log') }
    })
}

/** Returns the rejections that follow each other as quickly as the attempts of a member do. */
const redialsIn = (lines: readonly TimelineLogLine[]) =>
  [...groupBy(lines, ({ member }) => member).values()].flatMap((own) =>
    own.filter(({ atMs }, index) => (own[index + minRedials - 1]?.atMs ?? Number.POSITIVE_INFINITY) - atMs <= redialMs),
  )

/**
 * Finds periods in which members reject each other. Anyone can call a peer port, so a rejection alone names no member.
 * It takes a member's own failed probe, or a member that is cut off while the rejections come at a member's pace.
 */
function peerFailuresOf(timeline: Timeline) {
  // Older etcd versions do not log whether a peer or a client was rejected.
  const rejections = certificateErrorsOf(timeline, 'connection-rejected').filter(
    (one) => one.fields.endpoint !== 'client',
  )
  const lines = [...certificateErrorsOf(timeline, 'peer-unhealthy'), ...redialsIn(rejections)]
  return episodesOfErrors(lines).flatMap((episode) => {
    const isProbed = episode.lines.some(({ kind }) => kind === 'peer-unhealthy')
    const hasOtherError = (member: string) =>
      !isProbed && networkErrorOf(timeline, widened(episode, -sustainedMs, stepMs), [member]) !== undefined
    const membersIn = (spansOf: (member: string) => readonly TimeSpan[], minMs: number) =>
      timeline.members.filter(
        (member) =>
          spansOf(member).some((one) => lengthOf(one) >= minMs && overlaps(one, episode)) && !hasOtherError(member),
      )
    const excluded = membersIn((member) => leaderlessSpans(timeline, member), stepMs)
    const unreachable = membersIn((member) => waitsOf(timeline, member), sustainedMs)
    const isOnPeerPort = episode.lines.some(({ fields }) => fields.endpoint === 'peer')
    const isPeer = isProbed || excluded.length > 0 || (isOnPeerPort && unreachable.length > 0)
    // The states of the members can be unknown. Such rejections still notify, but explain no outage.
    const isUnclaimed =
      isOnPeerPort &&
      !anonymous.test(episode.error) &&
      timeline.histories.every(
        ({ down, leaderless }) => ![...down, ...leaderless].some((one) => overlaps(one, episode)),
      )
    return isPeer || isUnclaimed ? { ...episode, excluded, unreachable, weight: isPeer ? 0.85 : convincingScore } : []
  })
}

/** Returns a member's outages, except a stop after which it has not been started. */
const waitsOf = (timeline: Timeline, member: string) =>
  outagesOf(timeline).flatMap((one) =>
    one.member !== member ? [] : one.stopLine ? (unservedAfterStart(timeline, one) ?? []) : one,
  )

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
    peerFailuresOf(timeline).map(({ lines, excluded, unreachable, line, error, weight, ...episode }) => {
      // While a CA is replaced, the first member that has the new one can win the majority.
      const lostMs = excluded
        .map((member) => leaderlessSpans(timeline, member).findLast((one) => overlaps(one, episode)))
        .flatMap((one) => (one === undefined ? [] : (one.fromMs + one.toMs) / 2))
      const isWithMajority = (member: string) =>
        !excluded.includes(member) &&
        lostMs.some((atMs) => /^(leader|follower)$/.test(timeline.stateAt(member, atMs) ?? ''))
      const commonEnd = commonEndOf(timeline, lines).filter((member) => !isWithMajority(member))
      const members = [commonEnd, excluded, unreachable].find(({ length }) => length > 0) ?? episode.members
      return {
        ...episode,
        members,
        title: `Peer TLS fails for ${listText(members)}`,
        summary: `Peer connections of ${listText(members)} fail in the TLS handshake: ${error}.`,
        nextStep: [
          `${tlsAdvice(error, line?.member ?? listText(members))} Do not restart another member before the peer connections of ${listText(members)} work.`,
          `Open connections outlive an invalid certificate, so a restart can cost the quorum.`,
        ],
        clues: [logClue(weight, line), excluded.length > 0 && stateClue(0.11, `${listText(excluded)} had no leader.`)],
      }
    }),
}

const unprobedImpact = (names: string) => `Some clients could not connect to ${names}.`

export const clientTls: Detector = {
  kind: 'client-tls',
  rivals: null,
  slowsClients: 'never',
  electionCause: null,
  explains: [],
  quietWhen: {},
  isChronic: true,
  unprobedImpact,
  detect: (timeline) => clientFailuresOf(timeline).flatMap(({ hasEffect, ...one }) => (hasEffect ? one : [])),
}

/** Nothing links these rejections to another problem, so they neither explain nor hide one. */
export const rejectedClients: Finder = {
  kind: 'client-tls',
  quietWhen: {},
  isSeparate: true,
  unprobedImpact,
  detect: (timeline) =>
    clientFailuresOf(timeline).flatMap(({ hasEffect, ...one }) => (hasEffect || one.opens === null ? [] : one)),
}

function clientFailuresOf(timeline: Timeline): (Suspicion & { readonly hasEffect: boolean })[] {
  const rejections = certificateErrorsOf(timeline, 'connection-rejected').filter(
    (one) => one.fields.endpoint !== 'peer',
  )
  const peerFailures = rejections.length > 0 ? peerFailuresOf(timeline) : []
  const isFromPeer = ({ fields, atMs }: TimelineLogLine) =>
    fields.endpoint === undefined && peerFailures.some((one) => contains(widened(one, 2 * stepMs), atMs))
  const episodes = episodesOfErrors(rejections.filter((one) => !isFromPeer(one))).flatMap((episode) => {
    // Health checks without a certificate do not make their member a part of a failure that has a named error.
    const named = episodesOfErrors(episode.lines.filter((one) => !anonymous.test(textOf(one))))
    return named.length > 0 ? named : [episode]
  })
  return episodes.map(({ lines, line, error, ...episode }) => {
    const client = heaviest(lines, remoteHostOf)
    const named = lines.filter((one) => !anonymous.test(textOf(one)))
    const drop = trafficDropsOf(timeline).find(
      (one) =>
        overlaps(one, episode) && Math.abs(one.fromMs - episode.fromMs) <= 60_000 && !hasOtherReason(timeline, one),
    )
    const isUnreachable = (member: string) =>
      timeline.total('connectError', member, episode, 'tls') > 0 ||
      named.filter((one) => one.member === member && timeline.stateAt(member, one.atMs) === 'down').length >= minLines
    return {
      ...episode,
      ...(named.length < minLines && episode.opens !== null && { opens: 'info' as const }),
      ...(drop && { ...hullOf([episode, drop]), opens: 'critical' as const }),
      hasEffect: drop !== undefined || episode.members.some(isUnreachable),
      client,
      holdMs: 30_000,
      title: `Client TLS fails on ${listText(episode.members)}`,
      summary: `At least ${plural(lines.length, 'client connection')} to ${listText(episode.members)} failed in the TLS handshake${client ? `, mostly from ${client}` : ''}: ${error}.`,
      nextStep: tlsAdvice(error, line?.member ?? listText(episode.members)),
      clues: [logClue(0.75, line), drop !== undefined && metricClue(0.15, drop.signal, drop.text)],
    }
  })
}

/** Traffic also falls if the cluster cannot serve it. */
function hasOtherReason(timeline: Timeline, drop: TimeSpan): boolean {
  const onset = { fromMs: drop.fromMs, toMs: drop.fromMs + sustainedMs }
  const signals = ['noSpaceAlarm', 'corruptAlarm', 'readFailures', 'errors'] as const
  return timeline.members.some(
    (member) =>
      leaderlessSpans(timeline, member).some((one) => overlaps(one, onset)) ||
      signals.some((signal) => timeline.within(signal, member, onset).filter((value) => value > 0).length > 1),
  )
}
