import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { widened } from '../../core/time/timeSpan'
import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, stateClue } from '../finding'
import { withLastSeconds } from '../lastSeconds'
import { lifecycle, linesIn, textOf } from '../timeline/logLines'
import { campaignsDuring, outagesOf } from '../timeline/outages'
import { stepMs } from '../timeline/sampleGrid'

const nextStepFor = (member: string) =>
  `Read the last lines of the log of ${member}. If they show no error, look for an out-of-memory kill with \`journalctl -k\`.`

const failingDisk = /input\/output error|read-only file system/

export const memberCrash: Detector = {
  kind: 'member-crash',
  rivals: [
    'a firewall or proxy that reset its connections',
    'Its log and its exit status in systemd or the Pod tell them apart.',
  ],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: {},
  effectOf: [
    'restart-loop',
    'failed-start',
    'disk-full',
    'corruption',
    'data-loss',
    'fd-exhaustion',
    'membership-change',
  ],
  detect: (timeline) =>
    outagesOf(timeline).flatMap((outage) => {
      const { member, members, transition } = outage
      if (outage.isClean || outage.end === 'resumed') return []
      if (campaignsDuring(timeline, member, outage).length > 0) return []
      const around = { ...widened(outage, 10_000), members }
      const [fatalLine] = linesIn(timeline, around, 'panic', 'fatal', 'process-exited')
      const [start] = linesIn(timeline, { ...around, fromMs: outage.fromMs - stepMs }, 'starting')
      const before = timeline.logLines.filter((line) => line.member === member && line.atMs < (start?.atMs ?? 0))
      const last = before.findLast(({ kind }) => lifecycle.includes(kind)) ?? before.at(-1)
      const isUnannounced = last !== undefined && last.kind !== 'signal' && last.kind !== 'stopped'
      if (fatalLine === undefined && !isUnannounced && transition !== 'crash') return []
      return withLastSeconds(timeline, [outage], {
        ...outage,
        opens: 'warning' as const,
        title: `${member} crashed`,
        summary: `The etcd process on ${member} ended without shutting down. ${fatalLine ? `It logged: ${textOf(fatalLine).slice(0, 200).replace(/\.$/, '')}.` : isUnannounced ? 'It logged no error, so it was probably killed or its host failed.' : 'Its log would show whether it exited with an error or was killed.'}`,
        nextStep:
          fatalLine && failingDisk.test(textOf(fatalLine))
            ? `Check the disk of ${member}, for example with \`dmesg\`, before you start etcd on it again.`
            : nextStepFor(member),
        clues: [
          logClue(0.85, fatalLine),
          isUnannounced && {
            weight: 0.8,
            source: 'log' as const,
            text: `${member} started again without having logged a shutdown.`,
          },
          transition === 'crash' &&
            stateClue(0.8, `${member} dropped its connections without transferring leadership.`),
        ],
      })
    }),
  combine(findings) {
    const crashes = [...new Map(findings.map((one) => [`${one.members} ${one.fromMs}`, one])).values()]
    if (crashes.length < 2 || crashes.some(({ kind }) => kind !== 'member-crash')) return {}
    const byMember = groupBy(
      crashes.sort((a, b) => a.fromMs - b.fromMs),
      ({ members }) => `${members}`,
    )
    const counts = listText(
      [...byMember].map(([name, { length }]) => `${name} ${['once', 'twice'][length - 1] ?? `${length} times`}`),
    )
    return {
      members: [...byMember.keys()].sort(),
      title: `${crashes.length} crashes: ${counts}`,
      summary: `An etcd process ended ${crashes.length} times without shutting down: ${counts}.`,
      nextStep: nextStepFor('each member'),
      evidence: [...new Map(crashes.flatMap(({ evidence }) => evidence).map((one) => [one.text, one])).values()],
    }
  },
}
