import { lengthOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Clue, compareWithBaseline, type Detector, metricClue, type Suspicion, stateClue } from '../finding'
import type { Blindness } from '../timeline/blindness'
import { sustainedMs } from '../timeline/episodes'
import type { Timeline } from '../timeline/timeline'

/** `etcdscopeSourceUnreachable` waits just as long. The incident's rule adds its own 10 seconds. */
const notifiedAfterMs = 110_000

const ownLink = 'the network, the proxy and any tunnel between etcdscope and the cluster with `etcdscope check`.'

export const unreachable: Detector = {
  kind: 'unreachable',
  rivals: ['a failure of all members at once', "Run `etcdctl endpoint health` on a member's host."],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  effectOf: ['storage-failure'],
  unprobedImpact: () => 'Whether clients were affected is unknown.',
  detect: (timeline) =>
    timeline.blindness
      .filter(({ stall }) => stall === undefined)
      .map((lost) => {
        const { fromMs, toMs, keptWorking, servedOthers, hasSameTerm } = lost
        const lengthMs = lengthOf(lost)
        const isOngoing = hasSameTerm === null
        const silent = `No member responded to etcdscope for ${formatDuration(lengthMs)}.`
        const severity = lengthMs < sustainedMs ? null : servedOthers && lost.isRefused ? 'warning' : 'info'
        return {
          fromMs,
          toMs,
          members: [],
          opens: isOngoing && lengthMs >= notifiedAfterMs ? 'critical' : severity,
          title: 'etcdscope lost contact, while etcd kept working',
          clues: [
            stateClue(0.6, 'All members fell silent together.'),
            servedOthers && ({ weight: 0.2, source: 'history', text: 'Other clients kept writing.' } satisfies Clue),
            hasSameTerm === true && stateClue(0.15, 'The Raft term was the same afterwards.'),
            keptWorking && metricClue(0.2, 'peerBytes', 'The members kept exchanging Raft messages.'),
          ],
          ...(servedOthers
            ? served(lost, silent)
            : keptWorking
              ? ledOn(timeline, lost, silent)
              : unknown(lost, silent)),
        }
      }),
}

type Account = Pick<Suspicion, 'summary' | 'nextStep'> & Partial<Suspicion>

/** Clients that were connected show nothing about those that tried to connect. */
function served({ isRefused }: Blindness, silent: string): Account {
  if (isRefused)
    return {
      title: 'Connections to etcd were refused, while other clients kept writing',
      summary: `${silent} The advertised client ports refused its connections.`,
      nextStep: "Check the members' firewalls, listeners and limits of open files. New clients can be refused too.",
      rivals: null,
      impact: { level: 'unknown', members: [], summary: 'New clients may have been refused too.' },
    }
  return {
    summary: `${silent} Other clients kept writing, so the fault was between etcdscope and the cluster.`,
    nextStep: `Check ${ownLink}`,
    rivals: null,
    impact: { level: 'none', members: [], summary: 'etcd kept serving other clients.' },
  }
}

function ledOn(timeline: Timeline, { fromMs, toMs }: Blindness, silent: string): Account {
  const puts = compareWithBaseline(timeline, 'puts', { fromMs, toMs, members: timeline.members })
  // Clients can share the broken path, which their writes show.
  const level = puts.during < puts.before / 2 ? 'unknown' : 'none'
  const fall = level === 'none' ? '' : ` Writes fell to ${puts.text}, so clients may have been cut off too.`
  return {
    summary: `${silent} The fault was between etcdscope and the cluster.`,
    nextStep: `Check ${ownLink}`,
    rivals: null,
    impact: { level, members: [], summary: `etcd kept its leader and its quorum.${fall}` },
  }
}

const unknown = ({ hasSameTerm }: Blindness, silent: string): Account => ({
  suspectedTitle: `etcdscope ${hasSameTerm === null ? 'cannot' : 'could not'} reach the cluster`,
  summary: `${silent} Whether etcd served other clients is unknown. ${hasSameTerm === false ? 'An election took place meanwhile.' : "The fault may be in etcdscope's own network."}`,
  nextStep: `Check etcd on a member's host. If it is healthy, check ${ownLink}`,
})
