import { widened } from '../../core/time/timeSpan'
import { compareWithBaseline, type Detector, logClue, stateClue } from '../finding'
import { linesIn } from '../timeline/logLines'
import { outagesOf } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'

export const memberCrash: Detector = {
  kind: 'member-crash',
  effectOf: ['restart-loop', 'failed-start', 'disk-full', 'corruption', 'fd-exhaustion'],
  detect: (timeline) =>
    outagesOf(timeline).flatMap((outage) => {
      const { member, members, transition } = outage
      if (outage.isClean || outage.end === 'resumed') return []
      const around = { ...widened(outage, 10_000), members }
      const [fatalLine] = linesIn(timeline, around, 'panic', 'fatal', 'process-exited')
      const [start] = linesIn(timeline, { ...around, fromMs: outage.fromMs - stepMs }, 'starting')
      const before = timeline.logLines.findLast((line) => line.member === member && line.atMs < (start?.atMs ?? 0))
      const isUnannounced = before !== undefined && before.kind !== 'signal' && before.kind !== 'stopped'
      if (fatalLine === undefined && !isUnannounced && transition !== 'crash') return []
      const memory = compareWithBaseline(timeline, 'memory', {
        fromMs: outage.fromMs - 2 * stepMs,
        toMs: outage.fromMs,
        members,
      })
      const hasGrown = memory.during >= 1.5 * memory.before
      return {
        ...outage,
        opens: 'warning' as const,
        title: `${member} crashed`,
        summary: `The etcd process on ${member} ended without shutting down. ${fatalLine ? 'Its log has the reason.' : 'It was killed, or its host failed.'}`,
        nextStep: `Read the last lines of the log of ${member}. If they show no error, look for an out-of-memory kill with \`journalctl -k\`.`,
        clues: [
          logClue(0.85, fatalLine),
          isUnannounced && {
            weight: 0.8,
            source: 'log' as const,
            text: `${member} started again without having logged a shutdown.`,
          },
          transition === 'crash' &&
            stateClue(0.8, `${member} dropped its connections without transferring leadership.`),
          hasGrown && memory.clue(0.05, 'It may have run out of memory.'),
        ],
      }
    }),
}
