import type { CauseKind } from '../contract'
import { groupBy } from '../core/groupBy'
import { chained, hullOf, lengthOf, type TimeSpan, widened } from '../core/time/timeSpan'
import { convincingScore, type DetectorFinding } from './finding'
import { withSharedFaults } from './sharedFaults'

/** An effect can outlast its cause by this time. An effect can also appear to precede its cause by half this time. */
const effectLagMs = 30_000
/** A cause explains another finding only if its score is at most this much lower. */
const scoreMargin = 0.2
/** A finding with this score, such as a lost quorum, is nearly certain. It ranks first even if it began last. */
const decisiveScore = 0.95
/** Routine work can bring a fault, but it does not explain what outlasts it. */
const routineKinds: readonly CauseKind[] = [
  'member-stopped',
  'membership-change',
  'defragmentation',
  'compaction',
  'snapshot-transfer',
]

/** With these causes, a member is out of service. */
const failureKinds: readonly CauseKind[] = ['member-down', 'member-crash', 'member-stopped', 'failed-start']
/** With these, it can be back after a few seconds. */
const pauseKinds: readonly CauseKind[] = ['member-down', 'cpu-starvation']

const sharedMs = (a: TimeSpan, b: TimeSpan) => Math.min(a.toMs, b.toMs) - Math.max(a.fromMs, b.fromMs)

export function isEffect(finding: DetectorFinding, all: readonly DetectorFinding[]): boolean {
  const { effectOf = [], isClusterWide } = finding.detector
  return all.some(
    (cause) =>
      effectOf.includes(cause.detector.kind) &&
      cause.score >= Math.max(convincingScore, finding.score - scoreMargin) &&
      sharedMs(widened(cause, effectLagMs / 2, effectLagMs), finding) >= lengthOf(finding) / 2 &&
      (isClusterWide ||
        cause.detector.isClusterWide ||
        cause.members.some((member) => finding.members.includes(member))),
  )
}

/**
 * Returns the best finding for each kind and set of members, most likely first. A cause comes before its effects and
 * lasts about as long as they do, so late and brief findings rank lower.
 */
export function rankCauses(separate: readonly DetectorFinding[], incident: TimeSpan): DetectorFinding[] {
  const findings = withSharedFaults(separate)
  const keyOf = ({ detector, kind, members }: DetectorFinding) =>
    detector.combine && kind === detector.kind ? kind : `${kind} ${members}`
  const losses = findings.filter(({ kind, score }) => kind === 'quorum-lost' && score >= convincingScore)
  const sameAs = (finding: DetectorFinding) => findings.filter((other) => keyOf(other) === keyOf(finding))
  const coverageOf = (same: readonly DetectorFinding[]) => {
    const coveredMs = same.reduce((sum, one) => sum + Math.max(0, sharedMs(one, incident)), 0)
    return Math.min(1, (coveredMs + 10_000) / (lengthOf(incident) + 10_000))
  }
  const isOpenedByFinding = findings.some(({ opens }) => opens !== null)
  const hasOtherTrouble = findings.some(
    ({ kind, opens }) => kind !== 'unreachable' && opens !== null && opens !== 'info',
  )
  const isIncidental = (finding: DetectorFinding) => {
    const same = sameAs(finding)
    if (finding.isOwnLink && hasOtherTrouble) return true
    if (same.some(({ opens }) => opens !== null)) return false
    // A routine stop can last as long as a brief fault, but it is not why the incident was opened.
    if (isOpenedByFinding && finding.kind === 'member-stopped') return true
    // Some metrics are reported only now and then, so a fault that was just seen may have lasted all along.
    const mayLast = !routineKinds.includes(finding.kind) && hullOf(same).toMs >= incident.toMs - effectLagMs
    return !mayLast && coverageOf(same) < 0.5
  }
  // However certain a pause is, it does not explain why another member stays down.
  const isOutlasted = (pause: DetectorFinding) =>
    pauseKinds.includes(pause.kind) &&
    findings.some(
      (other) =>
        failureKinds.includes(other.kind) &&
        other.opens !== null &&
        other.score >= convincingScore &&
        other.members.every((name) => !pause.members.includes(name)) &&
        other.toMs > hullOf(sameAs(pause)).toMs + effectLagMs / 2 &&
        lengthOf(other) > 2 * lengthOf(hullOf(sameAs(pause))),
    )
  const rankOf = (finding: DetectorFinding) => {
    const same = sameAs(finding)
    if (finding.score < convincingScore) return finding.score - 1
    if (isIncidental(finding)) return 0
    if (isOutlasted(finding)) return finding.score / 4
    if (finding.score >= decisiveScore) return finding.score + 1
    const coverage = coverageOf(same)
    const isLate = same.every(({ fromMs }) => fromMs > incident.fromMs + effectLagMs / 2)
    // A cause that was absent while the quorum was lost explains only the lesser part of the incident.
    const isLesser =
      finding.kind !== 'quorum-lost' && losses.some((loss) => same.every((one) => sharedMs(one, loss) <= 1_000))
    return (
      finding.score + 0.3 * coverage - (isLate ? 0.1 : 0) - (finding.opens === null ? 0.1 : 0) - (isLesser ? 0.4 : 0)
    )
  }
  const sorted = findings.toSorted((a, b) => b.score - a.score || lengthOf(b) - lengthOf(a))
  return [...groupBy(sorted, keyOf).values()]
    .flatMap(([longest, ...rest]) => {
      if (longest === undefined) return []
      const all = [longest, ...rest.filter(({ score }) => score >= convincingScore)]
      // A long condition is found once per analyzed period. Only the first finding has a healthy baseline.
      const chain = chained(all, 0).find((one) => one.includes(longest))
      const best = chain?.find(({ score }) => score === longest.score) ?? longest
      const resumed = all.findLast(({ resumedMs }) => resumedMs !== undefined)
      const finding = {
        ...best,
        ...hullOf(all),
        ...(resumed && { resumedMs: resumed.resumedMs }),
        ...best.detector.combine?.(all),
      }
      return { finding: { ...finding, isIncidental: isIncidental(best) }, rank: rankOf(best) }
    })
    .sort((a, b) => b.rank - a.rank)
    .map(({ finding }) => finding)
}

/** Whether ranked causes explain their incident. Otherwise, its cause is unknown. */
export const isExplainedBy = ([first]: readonly DetectorFinding[]) =>
  first !== undefined && first.score >= convincingScore && !first.isIncidental
