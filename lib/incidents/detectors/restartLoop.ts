import { chained, hullOf, lengthOf, widened } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { memberFailure } from '../explainedInputs'
import { type Detector, type Finder, logClue, metricClue, stateClue } from '../finding'
import { withLastSeconds } from '../lastSeconds'
import { linesIn } from '../timeline/logLines'
import { maxRestartIntervalMs } from '../timeline/maintenance'
import { type MemberOutage, outagesOf } from '../timeline/outages'
import { podExitText } from '../timeline/podExits'
import { always } from '../timeline/quietLimits'
import { areTurns, exitOf, illHealthIn, minRestarts } from '../timeline/rollingRestarts'
import type { Timeline } from '../timeline/timeline'

/** `signs` are sentences about alarms and failed health checks. */
const describeLoop = (isStopped: boolean, signs: string) => (names: string) => ({
  title: `${names} keep restarting`,
  suspectedTitle: isStopped ? undefined : `${names} keep restarting, possibly because they are killed`,
  summary: `${names} each went down at least ${minRestarts} times.${signs}`,
  nextStep: stepFor(names, isStopped),
})

const stepFor = (names: string, isStopped: boolean) =>
  isStopped
    ? `Find what stops ${names}: a failing liveness probe, a watchdog, a timer or a changing static Pod manifest.`
    : `Read the last lines that ${names} logged before each restart, and look for out-of-memory kills and failing liveness probes.`

/** Members that fail within this time of each other fail together. */
const togetherMs = 10_000

/** If other members fail together with one that had restarted alone, that failure is not part of its loop. */
function withoutGeneralOutage(timeline: Timeline, outages: readonly MemberOutage[]): readonly MemberOutage[] {
  const all = outagesOf(timeline)
  const alone = outages.filter(
    (own) => !all.some(({ member, fromMs }) => member !== own.member && Math.abs(fromMs - own.fromMs) < togetherMs),
  )
  return alone.length === outages.length - 1 && alone.at(-1) !== outages.at(-1) && alone.length > 0 ? alone : outages
}

/** A planned restart is not part of the crashes around it, unless the clean stops are a loop by themselves. */
function withoutPlanned(timeline: Timeline, outages: readonly MemberOutage[]): readonly MemberOutage[] {
  if (outages.length < minRestarts || !outages.some((one) => exitOf(timeline, one).isAbrupt)) return outages
  const clean = outages.filter(({ isClean }) => isClean)
  const arePlanned = clean.length < minRestarts || areTurns(timeline, clean, outagesOf(timeline))
  return arePlanned ? outages.filter(({ isClean }) => !isClean) : outages
}

export const restartLoop: Detector = {
  kind: 'restart-loop',
  rivals: [
    'a failing liveness probe or an error in etcd',
    'Its log and its exit status in systemd or the Pod tell them apart.',
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: { healthFailures: always, livenessFailures: always },
  effectOf: ['failed-start', 'disk-full', 'corruption', 'data-loss'],
  detect: (timeline) =>
    timeline.members.flatMap((member) => {
      const all = outagesOf(timeline)
      const ended = all.filter((one) => one.member === member && one.end !== 'resumed')
      const unplanned = chained(ended, maxRestartIntervalMs).flatMap((chain) => withoutPlanned(timeline, chain))
      return chained(unplanned, maxRestartIntervalMs).flatMap((chain) => {
        const outages = withoutGeneralOutage(timeline, chain)
        const span = { ...hullOf(outages), members: [member] }
        const restarts = outages.filter(({ end }) => end === 'restarted').length
        // Accept one restart fewer than `minRestarts`, because the member may still be down in the newest outage.
        if (outages.length < minRestarts || restarts < minRestarts - 1) return []
        if (areTurns(timeline, outages, all)) return []
        const { failedChecks, hasAlarm } = illHealthIn(timeline, span)
        const signs = `${failedChecks > 0 ? ` About ${failedChecks} health checks failed in that time.` : ''}${hasAlarm ? ' An alarm was active, which fails a liveness probe of /health unless the probe excludes it.' : ''}`
        const intervalMs = ((outages.at(-1)?.fromMs ?? 0) - span.fromMs) / (outages.length - 1)
        const clean = outages.filter(({ isClean }) => isClean)
        const isStopped = clean.length * 2 > outages.length
        const fatalLine = linesIn(timeline, widened(span, 10_000), 'panic', 'fatal', 'process-exited').findLast(
          (line) => line.member === member,
        )
        const podExit = outages.findLast((one) => one.podExit && !one.isClean)?.podExit
        const reported = podExit && `The kubelet reported that ${podExitText(podExit)}.`
        return withLastSeconds(timeline, outages, {
          ...span,
          opens: 'warning' as const,
          holdMs: intervalMs,
          shared: { fault: 'restarts', describe: describeLoop(isStopped, signs) },
          title: `${member} keeps restarting`,
          suspectedTitle:
            isStopped || fatalLine || podExit ? undefined : `${member} keeps restarting, possibly because it is killed`,
          summary: `${member} went down ${outages.length} times, about every ${formatDuration(Math.round(intervalMs / 1000) * 1000)}.${isStopped ? ' It shut down cleanly, so something outside etcd stops it.' : fatalLine ? '' : ` ${reported ?? 'It may have been killed.'}`}${signs}`,
          nextStep: stepFor(member, isStopped),
          stepKind: isStopped ? 'stopped' : undefined,
          ...(podExit && { podExit, rivals: null }),
          ...(isStopped && {
            rivals: ['planned restarts', "The unit's journal or the Pod's events show what stopped it."] as const,
          }),
          clues: [
            reported !== undefined && { weight: 0, source: 'history', text: reported },
            metricClue(
              // The alarm is the better first cause.
              hasAlarm ? 0.8 : 0.9,
              'processStart',
              `A new process started ${restarts} times on ${member} within ${formatDuration(lengthOf(span))}.`,
            ),
            logClue(0.05, isStopped ? clean.findLast(({ stopLine }) => stopLine)?.stopLine : fatalLine),
          ],
        })
      })
    }),
}

/** If nothing shows how it ended, a crash looks like a turn in a rolling restart. That is listed, but pages nobody. */
export const unverifiedTurns: Finder = {
  kind: 'member-down',
  quietWhen: {},
  isSeparate: true,
  detect(timeline) {
    const all = outagesOf(timeline)
    const restarts = all.filter(({ end }) => end === 'restarted')
    return chained(restarts, maxRestartIntervalMs).flatMap((chain) => {
      const unknown = chain.filter(({ isClean }) => !isClean)
      const members = [...new Set(unknown.map(({ member }) => member))].sort()
      const turns = members.map((name) => chain.filter(({ member }) => member === name))
      if (
        unknown.length < minRestarts ||
        !turns.some((own) => own.length >= minRestarts && areTurns(timeline, own, all))
      )
        return []
      const title = `Members restarted ${chain.length} times, possibly in rolling restarts`
      const summary = `For ${unknown.length} of the restarts, nothing shows whether the member shut down or crashed.`
      const nextStep = "If the restarts were not planned, read the members' logs."
      return {
        ...hullOf(chain),
        members,
        opens: 'info' as const,
        title,
        suspectedTitle: title,
        summary,
        nextStep,
        clues: [stateClue(0.5, summary)],
      }
    })
  },
}
