import { limits } from '../../core/cluster/limits'
import { listText } from '../../core/text/listText'
import type { TimeSpan } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { defragmentWarning } from '../../format/defragmentWarning'
import { formatBytes } from '../../format/units'
import { differencesOf } from '../differences'
import { type Detector, metricClue } from '../finding'
import { episodesWhere } from '../timeline/episodes'
import { versionsOf } from '../timeline/memberSettings'
import { stepMs } from '../timeline/sampleGrid'
import { highest, lowest, type Timeline } from '../timeline/timeline'

/** Describes an alarm that is still active although every member has room again. It uses the limit of `status`. */
function withFreeSpace(timeline: Timeline, alarm: TimeSpan) {
  if (alarm.toMs < timeline.span.toMs - timeline.scrapeMs - 2 * stepMs) return null
  const newest = (signal: 'dbSize' | 'quota', member: string) => timeline.within(signal, member, alarm).slice(-1)
  const smallest = lowest(timeline.members.flatMap((member) => newest('quota', member)))
  const [{ size, quota } = { size: Number.NaN, quota: Number.NaN }] = timeline.members
    .flatMap((member) =>
      newest('dbSize', member).map((size) => ({ size, quota: newest('quota', member)[0] ?? smallest })),
    )
    .sort((a, b) => b.size / b.quota - a.size / a.quota)
  if (!(size < quota * limits.quotaShare.disarm)) return null
  return {
    title: 'NOSPACE alarm after the space was freed',
    summary: `Space is available, but etcd rejects writes until you disarm the alarm. The database has ${formatBytes(size)}, and the quota is ${formatBytes(quota)}.`,
    nextStep: `Run \`${etcdctlAtMember} alarm disarm\`.`,
    stepKind: 'disarm',
    pausesMember: false,
  }
}

const followProcedure = 'Follow What to do on Members, or `etcdscope status`'
const defragmentAndDisarm = `run \`${etcdctlAtMember} defrag\` on one member at a time, and finally \`${etcdctlAtMember} alarm disarm\`.`

export const quotaExceeded: Detector = {
  kind: 'quota-exceeded',
  rivals: ['a large file that has not raised the alarm', 'Run `etcdctl alarm list`.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [{ inputs: /^alarm NOSPACE$|quota|_db_total_size_/ }],
  measuredBy: 'bytes',
  quietWhen: { dbSize: ({ max }, minOf) => max < minOf('quota') },
  isChronic: true,
  detect(timeline) {
    const isFull = (member: string, step: number) => {
      const alarm = timeline.at('noSpaceAlarm', member, step)
      const quota = timeline.at('quota', member, step)
      // Imported metrics do not include alarms, so compare the database size with the quota instead.
      return Number.isNaN(alarm) ? quota > 0 && timeline.at('dbSize', member, step) >= quota : alarm > 0
    }
    return episodesWhere(timeline, isFull).map((episode) => {
      const [size, inUse, quota] = (['dbSize', 'dbInUse', 'quota'] as const).map((signal) =>
        highest(episode.members.map((member) => timeline.peak(signal, member, episode))),
      ) as [number, number, number]
      const hasAlarm = episode.members.some((member) => timeline.peak('noSpaceAlarm', member, episode) > 0)
      // A much smaller size was measured after the repair, so it does not explain the alarm.
      const sizes =
        size >= quota / 2 && quota > 0
          ? `The database has ${formatBytes(size)}, and the quota is ${formatBytes(quota)}.`
          : null
      const isFragmented = inUse < 0.7 * size
      // An alarm can name any member that applied the write, so every member's quota is compared.
      const lowered = differencesOf(timeline, { ...episode, kind: 'quota-exceeded', members: [] }).flatMap(
        ({ member, advice }) => (advice === null ? [] : member),
      )
      const members = lowered.length > 0 ? lowered : episode.members
      const byHand = `${defragmentAndDisarm} ${defragmentWarning(versionsOf(timeline)) ?? ''}`.trim()
      const repair = isFragmented
        ? ([
            `${followProcedure}: back up, compact, defragment one member at a time, and disarm.`,
            `Without a recorded cluster, save a backup. Then ${byHand}`,
          ] as const)
        : ([
            `${followProcedure}: back up, compact, defragment one member at a time, and disarm. Delete no keys yet.`,
            `Without a recorded cluster, save a backup and compact the history. Then ${byHand} You can also raise \`--quota-backend-bytes\` on all members if their disks and memory allow it. Delete keys only if neither makes room.`,
          ] as const)
      return {
        ...episode,
        members,
        opens: 'critical',
        // Only the last minutes are sampled, so a prefix need not account for the whole database.
        excess: size / 5,
        title: 'Database quota exceeded',
        summary: `The database of ${listText(members)} reached its quota, so the cluster rejects writes.${sizes ? ` ${sizes}` : ''}`,
        nextStep:
          lowered.length > 0 ? `Then run \`${etcdctlAtMember} alarm disarm\`. Delete no keys before that.` : repair,
        stepKind: isFragmented ? 'defragment' : 'compact',
        pausesMember: true,
        isAlarm: hasAlarm,
        clues: [
          hasAlarm && metricClue(0.9, 'noSpaceAlarm', 'etcd raised the NOSPACE alarm.'),
          sizes !== null && metricClue(hasAlarm ? 0.08 : 0.85, 'dbSize', sizes),
          isFragmented &&
            metricClue(0, 'dbInUse', `Only ${formatBytes(inUse)} is in use. Defragmentation reclaims the rest.`),
        ],
        ...(hasAlarm && withFreeSpace(timeline, episode)),
      }
    })
  },
}
