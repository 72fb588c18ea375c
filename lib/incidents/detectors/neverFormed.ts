import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { shortenError } from '../../core/text/shortenError'
import { lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { lostLeader, memberFailure } from '../explainedInputs'
import { type Detector, logClue } from '../finding'
import { episodesOfLines } from '../timeline/episodes'
import { linesIn, type TimelineLogLine } from '../timeline/logLines'
import type { Timeline } from '../timeline/timeline'

/** Finds a new cluster that has never had a leader. Its members serve no client, so only their logs show it. */

/** The members of a new cluster are normally all started within this time. */
const startWithinMs = 30_000
/** A member without a leader campaigns at least this often, even if it is restarted. */
const campaignGapMs = 2 * 60_000

/** Each cause of a failed peer connection, with what to do about it. The first match counts. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [/cluster ID mismatch/, 'Give all members the same `--initial-cluster` and `--initial-cluster-token`.'],
  [/x509|certificate/, 'Check the CA and the names of the peer certificates with `openssl x509 -text -in FILE`.'],
  [/tls: |HTTP response|EOF/, 'Check that the peers listen with the scheme of their URL, and accept this certificate.'],
  [/no such host|lookup /, 'Make the host names in `--initial-cluster` resolve on every member.'],
  [/refused/, 'Start etcd on the peers, and check that their `--listen-peer-urls` include these addresses.'],
  [/./, 'Check the firewall and the routes to the peer port.'],
]

/** The first leader has term 2. Without pre-vote the term rises anyway, so the start line is needed as well. */
function isFirstElection(timeline: Timeline, { atMs, member, fields }: TimelineLogLine): boolean {
  const earlier = linesIn(timeline, { fromMs: 0, toMs: atMs, members: [member] }, 'starting', 'ready').at(-1)
  return fields.term === 1 || earlier?.fields.details?.['member-initialized'] === 'false'
}

/** Returns the periods from the first campaign of a new cluster to its first leader, or to the end of the campaigns. */
function firstElections(timeline: Timeline) {
  const successes = linesIn(timeline, timeline.span, 'leader-elected', 'ready')
  const attempts = groupBy(linesIn(timeline, timeline.span, 'election-started'), ({ atMs }) =>
    successes.findLastIndex((one) => one.atMs < atMs),
  )
  const wasLed = (span: TimeSpan) =>
    timeline.histories.some(({ states }) =>
      states.some((one) => one.state === 'leader' && overlaps(one, widened(span, -5_000))),
    )
  return [...attempts.values()]
    .flatMap((lines) => episodesOfLines(lines, campaignGapMs))
    .filter((one) => lengthOf(one) >= startWithinMs && !wasLed(one))
    .filter(({ lines: [first] }) => first !== undefined && isFirstElection(timeline, first))
}

/** Returns the names in `--initial-cluster` by peer URL. */
function configuredOf(timeline: Timeline, { toMs }: TimeSpan): Map<string, string> {
  const list = linesIn(timeline, { fromMs: 0, toMs }, 'starting').at(-1)?.fields.details?.['initial-cluster'] ?? ''
  return new Map([...list.matchAll(/([^,=]+)=([^,]+)/g)].map(([, name = '', url = '']) => [url, name]))
}

/** Returns each peer that was not reached, with the last error about it. */
function failedPeers(timeline: Timeline, span: TimeSpan) {
  const configured = configuredOf(timeline, span)
  const added = linesIn(timeline, { fromMs: 0, toMs: span.toMs }, 'member-added')
  const errors = linesIn(timeline, span, 'peer-unhealthy', 'peer-inactive', 'cluster-mismatch')
  const peers = [...groupBy(errors, ({ fields }) => fields.peer)].flatMap(([id, lines]) => {
    const line = lines.findLast(({ kind }) => kind === 'cluster-mismatch') ?? lines.at(-1)
    const isReached = linesIn(timeline, { ...span, fromMs: line?.atMs ?? 0 }, 'peer-active').some(
      ({ fields }) => fields.peer === id,
    )
    if (id === undefined || line === undefined || isReached) return []
    const error = shortenError(line.kind === 'cluster-mismatch' ? line.message : (line.fields.error ?? line.message))
    const addition = added.find(({ fields }) => fields.peer === id)
    const url =
      addition?.fields.details?.['added-peer-peer-urls'] ??
      /\[(.+?)\]/.exec(addition?.message ?? '')?.[1] ??
      [...configured.keys()].find((one) => error.includes(one.replace(/^\w+:\/\//, '')))
    const name = configured.get(url ?? '') ?? timeline.nameOf(id) ?? id
    return { name, line, error, text: `${line.member} could not reach ${name}${url ? ` at ${url}` : ''}: ${error}.` }
  })
  // Members with different tokens know the same peer by different IDs.
  return [...new Map(peers.map((one) => [one.name, one])).values()].sort((a, b) => a.name.localeCompare(b.name))
}

/** The members of a new cluster are often started by hand, one after another. */
const formedLate = {
  opens: 'info',
  suspectedTitle: undefined,
  rivals: null,
  title: 'The new cluster waited for a majority of its members',
  nextStep: 'Nothing needs to be done, because the cluster has since elected a leader.',
} as const

export const neverFormed: Detector = {
  kind: 'never-formed',
  rivals: ['a cluster that the other members have formed alone', 'Their logs show whether they have elected a leader.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, lostLeader, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  detect: (timeline) =>
    firstElections(timeline).map(({ lines, members, ...span }) => {
      const peers = failedPeers(timeline, span)
      const steps = new Set(peers.flatMap(({ error }) => remedies.find(([text]) => text.test(error))?.[1] ?? []))
      const unreached = peers.length > 0 ? `: no connection to ${listText(peers.map(({ name }) => name))}` : ''
      const waited = `A new cluster waited ${formatDuration(lengthOf(span))} for its first leader, as logged by ${listText(members)}.`
      return {
        ...span,
        members: [...new Set([...members, ...peers.map(({ name }) => name)])].sort(),
        opens: 'critical',
        title: `The cluster never formed${unreached}`,
        suspectedTitle: `The cluster probably never formed${unreached}`,
        summary: [waited, ...peers.map(({ text }) => text)].join(' '),
        nextStep: [
          `${[...steps].join(' ') || 'Check the peer URLs in `--initial-cluster`.'}`,
          `A new cluster starts only when a majority of its members can reach each other.`,
        ],
        impact: { level: 'unavailable', members, summary: `No client was served by ${listText(members)}.` },
        clues: [{ weight: 0.97, source: 'log', text: waited }, ...peers.map(({ line }) => logClue(0, line))],
        ...(linesIn(timeline, widened(span, 0, campaignGapMs), 'leader-elected').length > 0 && formedLate),
      }
    }),
}
