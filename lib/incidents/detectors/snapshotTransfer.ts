import { contains, overlaps, widened } from '../../core/time/timeSpan'
import { formatBytes, plural } from '../../format/units'
import { appliedLag } from '../explainedInputs'
import { type Detector, logClue, metricClue } from '../finding'
import { membershipOf } from '../timeline/clusterChanges'
import { episodesOf } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { stepMs } from '../timeline/sampleGrid'
import { baselineMs, highest, type Timeline } from '../timeline/timeline'

/** Returns the snapshots that members sent. `receiver` is null for a backup, which goes to a client. */
export function snapshotsOf(timeline: Timeline) {
  return timeline.members.flatMap((sender) => {
    const toPeers = timeline.othersThan(sender).flatMap((receiver) => {
      const signs = (['sendingSnapshot', 'sentSnapshots', 'failedSnapshots'] as const)
        .map((signal) => timeline.values(signal, sender, receiver))
        .filter((values) => highest(values) > 0)
      if (signs.length === 0) return []
      const isSending = (step: number) => signs.some((values) => (values[step] ?? 0) > 0)
      return episodesOf(timeline, sender, isSending).map((one) => ({
        ...one,
        sender,
        receiver,
        members: [receiver, sender],
      }))
    })
    const isServing = (step: number) =>
      timeline.at('backupMessages', sender, step) > 0 || timeline.at('backupTime', sender, step) > 0
    const backups = episodesOf(timeline, sender, isServing, 0)
      // Drop episodes that overlap a transfer to a peer, because `backupTime` counts those transfers too.
      .filter((one) => !toPeers.some((other) => overlaps(one, other, stepMs)))
      .map((one) => ({ ...one, sender, receiver: null }))
    return [...toPeers, ...backups]
  })
}

export const snapshotTransfer: Detector = {
  kind: 'snapshot-transfer',
  rivals: ['a slow disk, a slow network or an earlier outage', 'Check whether the problem ends with the transfer.'],
  slowsClients: 'often',
  electionCause: 'snapshot',
  explains: [appliedLag],
  quietWhen: {},
  effectOf: ['slow-disk', 'peer-latency'],
  detect: (timeline) =>
    snapshotsOf(timeline).map(({ sender, receiver, ...episode }) => {
      const size = timeline.peak('dbSize', sender, widened(episode, stepMs))
      const what = `its database${size > 0 ? ` of ${formatBytes(size)}` : ''}`
      if (receiver === null) {
        return {
          ...episode,
          opens: null,
          title: `Backup from ${sender}`,
          summary: `${sender} sent ${what} to a client, which competes for its disk and network.`,
          nextStep: 'Take backups from a follower, less often or outside peak hours.',
          clues: [metricClue(size >= 10_000_000 ? 0.55 : 0.2, 'backupMessages', `${sender} served a snapshot.`)],
        }
      }
      const failures = Math.round(timeline.total('failedSnapshots', sender, episode, receiver))
      const names = [receiver, timeline.historyOf(receiver)?.memberId]
      const isNew = membershipOf(timeline).some(
        ({ member, from, atMs }) =>
          names.includes(member) && from === null && contains(widened(episode, baselineMs, 30_000), atMs),
      )
      return {
        ...episode,
        // Every new member starts from a snapshot.
        opens: failures >= 2 ? 'warning' : isNew ? null : 'info',
        title: `Snapshot transfer to ${receiver}`,
        summary: `${receiver} ${isNew ? 'has just joined the cluster' : 'was too far behind to catch up from the Raft log'}, so ${sender} sent it ${what}.`,
        nextStep: `Wait until ${receiver} has caught up. If transfers repeat or fail, check its disk and its bandwidth.`,
        clues: [
          metricClue(0.85, 'sentSnapshots', `${sender} sent a snapshot to ${receiver}.`),
          failures > 0 && metricClue(0.1, 'failedSnapshots', `${plural(failures, 'transfer')} failed.`),
          logClue(0.02, linesIn(timeline, widened(episode, stepMs), 'snapshot-failed')[0]),
        ],
      }
    }),
}
