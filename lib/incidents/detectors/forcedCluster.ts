import { listText } from '../../core/text/listText'
import { chained, contains, hullOf, widened } from '../../core/time/timeSpan'
import { type Finder, type Step, type Suspicion, stateClue } from '../finding'
import { membershipOf } from '../timeline/clusterChanges'
import { sustainedMs } from '../timeline/episodes'
import { settingsOf } from '../timeline/memberSettings'
import { votersAt } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'
import type { Timeline } from '../timeline/timeline'
import { replacedWithinMs } from './lostTolerance'

export const forcedCluster: Finder = {
  kind: 'membership-change',
  quietWhen: {},
  isClusterWide: true,
  // If writes were lost, the finding of the lost history names this cause.
  effectOf: ['restore'],
  detect: (timeline) => forcedClustersOf(timeline),
}

export const forcedClusterStep = (member: string, dropped: string): Step => [
  `Remove \`--force-new-cluster\` from ${member} first, or its next start drops all members again. Keep the data of ${dropped}, which can hold writes that ${member} lacks.`,
  'Then add one member at a time with an empty data directory.',
]

/**
 * Finds a member that restarted and dropped all other voters while they were running. A removal needs no restart, and
 * a recovery drops only members that are already down, so neither is reported. If `hasLostWrites`, a recovery is too.
 */
export function forcedClustersOf(timeline: Timeline, hasLostWrites = false): Suspicion[] {
  const removals = membershipOf(timeline).flatMap(({ member, atMs, from, to }) =>
    from === 'voter' && to === null ? { member, fromMs: atMs, toMs: atMs } : [],
  )
  return chained(removals, sustainedMs).flatMap((chain) => {
    const span = hullOf(chain)
    const dropped = chain.map(({ member }) => member)
    const [member, ...others] = votersAt(timeline, span.fromMs - 2 * stepMs).filter((one) => !dropped.includes(one))
    if (member === undefined || others.length > 0) return []
    const around = widened(span, 2 * sustainedMs, stepMs)
    const restart = timeline
      .historyOf(member)
      ?.outages.find(({ end, toMs }) => end !== 'resumed' && contains(around, toMs))
    if (restart === undefined) return []
    const before = { fromMs: restart.fromMs - stepMs, toMs: restart.fromMs }
    const wereRunning = dropped.every((one) => timeline.wasRunning(one, before))
    if (!wereRunning && !hasLostWrites) return []
    const flag = settingsOf(timeline, member)
      .get('force-new-cluster')
      ?.findLast(({ atMs }) => atMs <= around.toMs)
    const hasFlag = flag?.text === 'true'
    // A single removal is common after a restart, so it needs the flag as evidence.
    if (!hasFlag && (flag !== undefined || dropped.length < 2)) return []
    const names = listText(dropped)
    return {
      fromMs: Math.min(restart.fromMs, span.fromMs),
      toMs: span.toMs,
      members: [member, ...dropped],
      opens: hasFlag ? 'critical' : 'warning',
      rivals: ['a deliberate removal', `Check whether ${member} was started with \`--force-new-cluster\`.`],
      holdMs: replacedWithinMs,
      title: `${member} formed a cluster of its own`,
      summary: `${member} restarted${hasFlag ? ' with `--force-new-cluster`' : ''}, and ${names} left the member list${wereRunning ? ' while running' : ''}. ${member} is the only voter.`,
      nextStep: forcedClusterStep(member, names),
      clues: [
        stateClue(0.95, `${names} left the member list when ${member} restarted.`),
        hasFlag && stateClue(0.04, `${member} logged \`force-new-cluster\` at its start.`),
      ],
    }
  })
}
