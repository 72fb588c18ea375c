import { lengthOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { compareWithBaseline, type Detector, metricClue, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'

/** `etcdscopeSourceUnreachable` waits just as long. The incident's rule adds its own 10 seconds. */
const notifiedAfterMs = 110_000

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
    timeline.blindness.map(({ fromMs, toMs, keptWorking, hasSameTerm }) => {
      const lengthMs = lengthOf({ fromMs, toMs })
      const silent = `No member responded to etcdscope for ${formatDuration(lengthMs)}.`
      const puts = compareWithBaseline(timeline, 'puts', { fromMs, toMs, members: timeline.members })
      // Clients can share the broken path, which their writes show.
      const level = puts.during < puts.before / 2 ? 'unknown' : 'none'
      const isOngoing = hasSameTerm === null
      return {
        fromMs,
        toMs,
        members: [],
        opens: isOngoing && lengthMs >= notifiedAfterMs ? 'critical' : lengthMs >= sustainedMs ? 'info' : null,
        ...(keptWorking && {
          rivals: null,
          impact: {
            level,
            members: [],
            summary: `etcd kept its leader and its quorum.${level === 'none' ? '' : ` Writes fell to ${puts.text}, so clients may have been cut off too.`}`,
          },
        }),
        title: 'etcdscope lost contact, while etcd kept working',
        suspectedTitle: keptWorking ? undefined : `etcdscope ${isOngoing ? 'cannot' : 'could not'} reach the cluster`,
        summary: keptWorking
          ? `${silent} The fault was between etcdscope and the cluster.`
          : `${silent} ${hasSameTerm === false ? 'An election took place meanwhile.' : "The fault may be in etcdscope's own network."}`,
        nextStep:
          'Check the network, the proxy and any tunnel between etcdscope and the cluster with `etcdscope check`.',
        clues: [
          stateClue(0.6, 'All members fell silent together.'),
          hasSameTerm === true && stateClue(0.15, 'The Raft term was the same afterwards.'),
          keptWorking && metricClue(0.2, 'peerBytes', 'The members kept exchanging Raft messages.'),
        ],
      }
    }),
}
