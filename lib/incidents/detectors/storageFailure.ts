import { storageFailureTitle } from '../../contract'
import { chained, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Detector, metricClue, stateClue } from '../finding'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { stallsOf } from './stall'

const unobserved = [
  "Check that etcd runs and has a quorum, with `etcdctl endpoint health` on a member's host.",
  'If it does, check the network and the certificates between the API server and etcd. If its members cannot be started, run `etcdscope recover`. For a managed cluster, contact the provider.',
] as const
const misconnected =
  "Check the network and the certificates between the API server and etcd, and read the API server's log. Do not restore etcd."

/** The collector has already ruled out a lost link, a broken resource and one failing API server of several. */
export const storageFailure: Detector = {
  kind: 'storage-failure',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  effectOf: ['quorum-lost'],
  detect: (timeline) =>
    storageFailuresOf(timeline).map((span) => {
      const leader = timeline.leaderAt(span.toMs - 2 * stepMs)
      return {
        ...span,
        members: [],
        opens: 'critical',
        title: storageFailureTitle,
        summary: `The API server reported that its check of etcd fails, and no read succeeded for ${formatDuration(lengthOf(span))}. ${leader === undefined ? 'Either etcd is down or has no quorum, or the API server cannot reach it.' : `${leader} still reported itself as the leader.`}`,
        stepKind: leader === undefined ? 'unobserved' : 'connection',
        nextStep: leader === undefined ? unobserved : misconnected,
        impact: {
          level: 'unavailable',
          members: [],
          summary: 'Kubernetes cannot read or change objects. Running Pods continue.',
        },
        clues: [
          metricClue(
            0.6,
            'storageFailure',
            'The etcd check of /readyz failed repeatedly, and passed on no connection.',
          ),
          stateClue(0.3, 'Lists failed, and no watch delivered a change.'),
        ],
      }
    }),
}

/** Each sample says how long the failure has lasted. */
function storageFailuresOf(timeline: Timeline): TimeSpan[] {
  const spans: TimeSpan[] = []
  timeline.values('storageFailure', '').forEach((seconds, step) => {
    const toMs = timeline.timeOf(step + 1)
    if (seconds > 0) spans.push({ fromMs: Math.max(timeline.span.fromMs, toMs - seconds * 1000), toMs })
  })
  // A sample also fills the steps before its own, so only the last step of a failure has its exact start.
  return chained(spans, 0).map((chain) => {
    const { toMs } = hullOf(chain)
    return chain.find((one) => one.toMs === toMs) ?? hullOf(chain)
  })
}

/** Without members, only the collector's own samples show that a failure has ended. It knows its lag only while it reads. */
export function storageObservedMs(timeline: Timeline): number | null {
  const failures = [...storageFailuresOf(timeline), ...stallsOf(timeline).filter(({ isPolled }) => !isPolled)]
  if (failures.length === 0) return null
  return Math.max(
    hullOf(failures).toMs,
    timeline.timeOf(timeline.values('ownLag', '').findLastIndex((lag) => lag >= 0) + 1),
  )
}
