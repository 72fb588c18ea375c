import { groupBy } from '../core/groupBy'
import { listText } from '../core/text/listText'
import { chained } from '../core/time/timeSpan'
import type { DetectorFinding } from './finding'

/** Findings that end further apart than this stay separate, so that a member that is back is no longer named. */
const togetherMs = 15_000

const uniqueBy = <T>(items: readonly T[], keyOf: (item: T) => string) => [
  ...new Map(items.map((one) => [keyOf(one), one])).values(),
]

/** Makes the findings of members that have the same fault at the same time name all of those members. */
export function withSharedFaults(findings: readonly DetectorFinding[]): DetectorFinding[] {
  const canShare = ({ shared, opens }: DetectorFinding) => shared !== undefined && opens !== null
  const ends = findings.filter(canShare).map((finding) => ({ finding, fromMs: finding.toMs, toMs: finding.toMs }))
  const groups = [...groupBy(ends, ({ finding }) => `${finding.kind} ${finding.shared?.fault}`).values()]
    .flatMap((same) => chained(same, togetherMs))
    .map((chain) => chain.map(({ finding }) => finding))
  return findings.map((finding) => {
    const group = groups.find((one) => one.includes(finding)) ?? []
    const members = [...new Set(group.flatMap((one) => one.members))].sort()
    if (members.length < 2) return finding
    return {
      ...finding,
      ...finding.shared?.describe(listText(members)),
      members,
      ...(group.every(({ suspectedTitle }) => suspectedTitle === undefined) && { suspectedTitle: undefined }),
      damagedMemberIds: [...new Set(group.flatMap((one) => one.damagedMemberIds ?? []))].sort(),
      evidence: uniqueBy(
        group.flatMap((one) => one.evidence),
        ({ text }) => text,
      ),
      differences: uniqueBy(
        group.flatMap((one) => one.differences ?? []),
        ({ text }) => text,
      ),
    }
  })
}
