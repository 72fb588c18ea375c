import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, quoteOf, type Suspicion } from '../finding'
import { type DataFault, dataFaultOf } from '../timeline/dataFaults'
import { outagesOf } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'

/** Finds members that are down because of their data. `etcdscope recover` knows which repair the cluster allows. */

/** Each text completes a sentence about one or several members. */
export const dataFaultTexts: Readonly<Record<DataFault['kind'], (names: string) => string>> = {
  damaged: (names) => `data of ${names} is damaged`,
  vanished: (names) => `data of ${names} disappeared while etcd was running`,
  empty: (names) => `data of ${names} is missing`,
}

const describing =
  ({ kind, isCertain }: DataFault, quote: string) =>
  (names: string) => ({
    title: `The ${dataFaultTexts[kind](names)}`,
    summary: isCertain
      ? `The ${dataFaultTexts[kind](names)}, so restarting does not help. ${quote}`
      : `etcd cannot use the data directory of ${names}. ${quote}`,
    nextStep:
      kind === 'damaged'
        ? `Keep a copy of the data directory of ${names}. Then run \`etcdscope recover\`, which prints the steps for the cluster's present state.`
        : ([
            `Check whether the data volume of ${names} is mounted, and what deleted or replaced the directory.`,
            `If the data is gone, run \`etcdscope recover\`, which prints the steps for the cluster's present state.`,
          ] as const),
  })

const rivals = [
  'intact data with a changed `--data-dir`, `--wal-dir` or version',
  "Compare the member's flags and version with those of its last good start.",
] as const

export function unusableData(timeline: Timeline, kinds: readonly DataFault['kind'][]): Suspicion[] {
  return outagesOf(timeline).flatMap((outage) => {
    const fault = dataFaultOf(timeline, outage)
    if (fault === null || !kinds.includes(fault.kind)) return []
    const describe = describing(fault, quoteOf(fault.line))
    return {
      ...outage,
      ...describe(outage.member),
      opens: 'warning' as const,
      rivals,
      damagedMemberIds: fault.isCurrent && fault.isCertain ? timeline.idsAt(outage.members, outage.fromMs) : [],
      shared: { fault: `${fault.kind} ${fault.isCertain}`, describe },
      clues: [logClue(0.96, fault.line)],
    }
  })
}

export const dataLoss: Detector = {
  kind: 'data-loss',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: {},
  detect: (timeline) => unusableData(timeline, ['vanished', 'empty']),
}
