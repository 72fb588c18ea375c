import { chained, hullOf, type TimeSpan } from '../../core/time/timeSpan'
import { memberFailure } from '../explainedInputs'
import { type Clue, type Detector, durationsText, stateClue } from '../finding'
import type { Timeline } from '../timeline/timeline'
import type { WitnessedSilence } from '../witnesses/readWitnesses'

/** An ordinary election ends well within this time. */
const minStallMs = 10_000
const criticalMs = 60_000
/** Stalls tend to return, so the incident waits for the next one. It waits longer once they have a rhythm. */
const [minHoldMs, maxHoldMs] = [2 * 60_000, 8 * 60_000]

export const stall: Detector = {
  kind: 'stall',
  rivals: [
    'a network fault between etcd and all of its clients',
    "A member that was only cut off goes on logging, and its host's monitoring shows no pause.",
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  isRecurrent: true,
  effectOf: ['storage-failure', 'quorum-lost', 'member-down', 'member-crash', 'restart-loop'],
  // Neighbouring chunks find the same stall.
  combine(findings) {
    const [first] = findings
    const stalls = chained(findings, 0).map(hullOf)
    if (first === undefined || stalls.length < 2) return {}
    const isPolled = first.stepKind === 'etcd'
    const holdMs = Math.max(...findings.map((one) => one.holdMs ?? 0))
    const [, ...evidence] = first.evidence
    const { summary, ...texts } = describe(stalls, isPolled)
    return { ...texts, summary, holdMs, evidence: [{ text: summary, source: 'history', supports: true }, ...evidence] }
  },
  detect: (timeline) =>
    stallsOf(timeline).map(({ fromMs, toMs, missedMs, isControlPlane, isPolled }, at, all) => {
      const texts = describe([{ fromMs, toMs }], isPolled)
      const isCritical = isControlPlane || toMs - fromMs >= criticalMs
      const sinceLastMs = fromMs - (all[at - 1]?.toMs ?? fromMs)
      return {
        fromMs,
        toMs,
        members: [],
        opens: Math.max(missedMs, toMs - fromMs) < minStallMs ? null : isCritical ? 'critical' : 'warning',
        holdMs: Math.min(maxHoldMs, Math.max(minHoldMs, 1.5 * sinceLastMs)),
        ...texts,
        stepKind: isPolled ? 'etcd' : 'control plane',
        nextStep: `Check the hosts of etcd${isPolled ? '' : ' and the API server'} for a hanging disk, CPU starvation, swapping and virtual machine pauses.`,
        ...(!isPolled && {
          rivals: [
            'a network fault between the control plane components',
            "The API server's log shows whether its requests to etcd timed out.",
          ] as const,
        }),
        clues: [
          { weight: 0.5, source: 'history', text: texts.summary } satisfies Clue,
          stateClue(0.25, 'The writes are missing from etcd, and were not only delivered late.'),
        ],
      }
    }),
}

function describe(stalls: readonly TimeSpan[], isPolled: boolean) {
  const times = stalls.length > 1 ? ` ${stalls.length} times` : ''
  return isPolled
    ? {
        title: `etcd stalled${times}`,
        summary: `No member responded ${durationsText(stalls)}, and the steady writers stopped too.`,
      }
    : {
        title: `etcd or the API server stalled${times}`,
        summary: `The control plane renewed no Lease ${durationsText(stalls)}.`,
      }
}

/** Returns the silences in which the other clients stopped too, and that nothing else explains. Oldest first. */
export function stallsOf({ blindness, witnesses }: Timeline): WitnessedSilence[] {
  return [
    ...blindness.flatMap(({ stall }) => stall ?? []),
    ...witnesses.silences.filter(({ verdict, isPolled }) => verdict === 'stopped' && !isPolled),
  ].sort((a, b) => a.fromMs - b.fromMs)
}
