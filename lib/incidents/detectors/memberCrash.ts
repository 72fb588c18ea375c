import { groupBy } from '../../core/groupBy'
import { listText } from '../../core/text/listText'
import { shortenError } from '../../core/text/shortenError'
import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, stateClue } from '../finding'
import { memoryStepFor, withLastSeconds } from '../lastSeconds'
import { textOf } from '../timeline/logLines'
import { campaignsDuring, outagesOf } from '../timeline/outages'
import { podExitText } from '../timeline/podExits'
import { exitOf } from '../timeline/rollingRestarts'

const nextStepFor = (member: string) =>
  `Read the last log lines of ${member}, and look for an out-of-memory kill with \`journalctl -k\`.`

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
  isPreventive: true,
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
      const { member, transition, podExit } = outage
      if (outage.end === 'resumed' || campaignsDuring(timeline, member, outage).length > 0) return []
      const { fatalLine, isUnannounced, isAbrupt } = exitOf(timeline, outage)
      if (!isAbrupt) return []
      // A missing line proves no crash, because a log can lose lines.
      const seen = isUnannounced
        ? `${member} restarted, and no shutdown was logged`
        : `${member} dropped its connections without a handover`
      return withLastSeconds(timeline, [outage], {
        ...outage,
        opens: 'warning' as const,
        title: `${member} crashed`,
        suspectedTitle: fatalLine ? undefined : `${member} possibly crashed`,
        summary: fatalLine
          ? `The etcd process on ${member} ended without shutting down. It logged: ${shortenError(textOf(fatalLine)).replace(/\.$/, '')}.`
          : `${seen}. ${isUnannounced ? 'It may have been killed, or its host may have failed.' : 'Its log would show whether it exited with an error or was killed.'}`,
        ...(isUnannounced && {
          rivals: [
            'a clean stop whose lines were lost',
            'Its exit status in systemd or the Pod tells them apart.',
          ] as const,
        }),
        ...(fatalLine && { rivals: null }),
        nextStep:
          fatalLine && failingDisk.test(textOf(fatalLine))
            ? `Check the disk of ${member}, for example with \`dmesg\`, before you start etcd on it again.`
            : nextStepFor(member),
        ...(podExit &&
          !fatalLine && {
            podExit,
            title: podExitText(podExit),
            suspectedTitle: undefined,
            summary: `${podExitText(podExit)}, as its Pod reports.`,
            rivals: null,
          }),
        clues: [
          podExit !== undefined && {
            // From 0.95, a crash would outrank what it led to.
            weight: fatalLine || isUnannounced || transition === 'crash' ? 0 : 0.85,
            source: 'history' as const,
            text: `The kubelet reported that ${podExitText(podExit)}.`,
          },
          logClue(0.85, fatalLine),
          isUnannounced && {
            weight: 0.8,
            source: 'log' as const,
            text: `${member} started again, and its stored log has no shutdown before that.`,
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
    const times = (count: number) => ['once', 'twice'][count - 1] ?? `${count} times`
    const counts = listText([...byMember].map(([name, { length }]) => `${name} ${times(length)}`))
    const [only] = byMember.size === 1 ? byMember.keys() : []
    const total = times(crashes.length)
    const areLogged = crashes.every(({ suspectedTitle }) => suspectedTitle === undefined)
    const members = [...byMember.keys()].sort()
    const evidence = [...new Map(crashes.flatMap(({ evidence }) => evidence).map((one) => [one.text, one])).values()]
    const [podExit] = crashes.map((one) => one.podExit)
    if (podExit && crashes.every((one) => one.podExit?.isOutOfMemory)) {
      const title = only ? podExitText(podExit, ` ${total}`) : `${crashes.length} kills for lack of memory: ${counts}`
      return { members, title, summary: `${title}.`, nextStep: memoryStepFor(listText(members)), evidence }
    }
    const title = only
      ? `${only} ${areLogged ? '' : 'possibly '}crashed ${total}`
      : `${crashes.length} ${areLogged ? '' : 'suspected '}crashes: ${counts}`
    return {
      members,
      podExit: undefined,
      stepKind: undefined,
      title,
      suspectedTitle: areLogged ? undefined : title,
      summary: only
        ? `The etcd process on ${only} ended ${total}, and no shutdown was seen.`
        : `An etcd process ended ${crashes.length} times, and no shutdown was seen: ${counts}.`,
      nextStep: nextStepFor(only ?? 'each member'),
      evidence,
    }
  },
}
