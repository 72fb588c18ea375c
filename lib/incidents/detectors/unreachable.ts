import { contains, lengthOf, widened } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Clue, compareWithBaseline, type Detector, metricClue, type Suspicion, stateClue } from '../finding'
import type { Blindness } from '../timeline/blindness'
import { sustainedMs } from '../timeline/episodes'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'

/** `etcdscopeSourceUnreachable` waits just as long. The incident's rule adds its own 10 seconds. */
const notifiedAfterMs = 110_000

const ownLink = 'the network, the proxy and any tunnel between etcdscope and the cluster with `etcdscope check`.'

const unknownImpact = { level: 'unknown' as const, members: [], summary: 'Whether clients were affected is unknown.' }

export const unreachable: Detector = {
  kind: 'unreachable',
  rivals: ['a failure of all members at once', "Run `etcdctl endpoint health` on a member's host."],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  effectOf: ['storage-failure'],
  unprobedImpact: () => unknownImpact.summary,
  // An all-clear for one silence says nothing about another. Neighbouring chunks can have a part of the same one.
  combine(findings) {
    const clear = findings.filter(({ impact }) => impact?.level === 'none').map((one) => widened(one, stepMs))
    const doubtful = findings.find(
      (one) => !clear.some((span) => contains(span, one.fromMs) && contains(span, one.toMs)),
    )
    if (doubtful === undefined || clear.length === 0) return {}
    const { title, suspectedTitle, summary, nextStep, rivals = unreachable.rivals, impact = unknownImpact } = doubtful
    return { title, suspectedTitle, summary, nextStep, rivals, impact }
  },
  detect: (timeline) =>
    timeline.blindness
      .filter(({ stall }) => stall === undefined)
      .map((lost) => {
        const { fromMs, toMs, keptWorking, acceptedWrites, hasSameTerm } = lost
        const lengthMs = lengthOf(lost)
        const isOngoing = hasSameTerm === null
        const silent = `No member responded to etcdscope for ${formatDuration(lengthMs)}.`
        const severity = lengthMs < sustainedMs ? null : lost.isRefused ? 'warning' : 'info'
        return {
          fromMs,
          toMs,
          members: [],
          opens: isOngoing && lengthMs >= notifiedAfterMs ? 'critical' : severity,
          title: 'etcdscope lost contact with the cluster',
          clues: [
            stateClue(0.6, 'All members fell silent together.'),
            acceptedWrites &&
              ({ weight: 0.2, source: 'history', text: 'etcd accepted writes of other clients.' } satisfies Clue),
            hasSameTerm === true && stateClue(0.15, 'The Raft term was the same afterwards.'),
            keptWorking && metricClue(0.2, 'peerBytes', 'The members kept exchanging Raft messages.'),
          ],
          ...(acceptedWrites
            ? wroteOn(lost, silent)
            : keptWorking
              ? ledOn(timeline, lost, silent)
              : unknown(lost, silent)),
        }
      }),
}

type Account = Pick<Suspicion, 'summary' | 'nextStep'> & Partial<Suspicion>

/** Clients that were connected show nothing about those that tried to connect. */
function wroteOn({ isRefused, isServedThroughout }: Blindness, silent: string): Account {
  if (isRefused)
    return {
      title: 'Connections to etcd were refused, while other clients kept writing',
      summary: `${silent} The advertised client ports refused its connections.`,
      nextStep: "Check the members' firewalls, listeners and limits of open files. New clients can be refused too.",
      rivals: null,
      impact: { level: 'unknown', members: [], summary: 'New clients may have been refused too.' },
    }
  if (!isServedThroughout)
    return mayHaveStalled(`${silent} etcd accepted writes of other clients during that time.`, 'etcd accepted writes.')
  return {
    title: 'etcdscope lost contact, while etcd kept working',
    summary: `${silent} Other clients kept writing without a pause, so the fault was between etcdscope and the cluster.`,
    nextStep: `Check ${ownLink}`,
    rivals: null,
    isOwnLink: true,
    impact: { level: 'none', members: [], summary: 'etcd kept serving other clients.' },
  }
}

function ledOn(timeline: Timeline, { fromMs, toMs }: Blindness, silent: string): Account {
  const puts = compareWithBaseline(timeline, 'puts', { fromMs, toMs, members: timeline.members })
  // Clients can share the broken path, which their writes show.
  const hasFallen = puts.during < puts.before / 2
  const fall = hasFallen ? ` Writes fell to ${puts.text}, so clients may have been cut off too.` : ''
  const known = 'etcd kept its leader.'
  return { ...mayHaveStalled(`${silent} ${known}${fall}`, hasFallen ? 'Writes fell.' : known), isOwnLink: !hasFallen }
}

/** A count over the whole silence hides a shorter stall, and one in which clients queued their requests. */
const mayHaveStalled = (summary: string, known: string): Account => ({
  summary,
  nextStep: `Check ${ownLink}`,
  rivals: ['a stall of etcd within that time', "Look for slow requests or a pause in the members' logs."],
  isOwnLink: true,
  impact: { ...unknownImpact, summary: `${known} Whether clients had to wait is unknown.` },
})

const unknown = ({ hasSameTerm }: Blindness, silent: string): Account => ({
  suspectedTitle: `etcdscope ${hasSameTerm === null ? 'cannot' : 'could not'} reach the cluster`,
  summary: `${silent} Whether etcd served other clients is unknown. ${hasSameTerm === false ? 'An election took place meanwhile.' : "The fault may be in etcdscope's own network."}`,
  nextStep: `Check etcd on a member's host. If it is healthy, check ${ownLink}`,
})
