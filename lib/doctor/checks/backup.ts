import { limits } from '../../core/cluster/limits'
import { hourMs } from '../../core/time/lengths'
import { formatSpan } from '../../format/units'
import { backupSteps, type Check, distributionOf, etcdDocs, failed, passed, unknown, warning } from '../check'

const maxAgeMs = limits.backupAgeHours.warning * hourMs

export const backup: Check = {
  id: 'backup',
  topic: 'Storage',
  title: 'Backup',
  why: 'Replication does not help against a mistaken deletion, or the loss of most members. Only a backup does.',
  source: `${etcdDocs}/op-guide/recovery/`,
  run(facts) {
    const { goodBackup, badBackup, snapshots, nowMs } = facts
    const fix = [
      ...backupSteps(facts),
      distributionOf(facts).automatic?.backup ?? 'Do that at least once a day.',
      'Check each snapshot with `etcdscope check-backup FILE`.',
    ]
    const lostMs = goodBackup && nowMs - (goodBackup.outdatedSinceMs ?? nowMs)
    const isRecent = lostMs !== undefined && lostMs <= maxAgeMs
    const good = goodBackup
      ? `The last good backup, ${goodBackup.file}, lacks ${lostMs ? `the changes of ${formatSpan(lostMs)}` : 'no change'}.`
      : 'No good backup has been reported.'
    if (badBackup !== undefined) return (isRecent ? warning : failed)([`The backup ${badBackup} is bad.`, good], ...fix)
    if (goodBackup) return isRecent ? passed(good) : warning([good], ...fix)
    if (snapshots === undefined)
      return unknown('The metrics of all members are needed to show whether a snapshot was served.')
    const quietMs = nowMs - (snapshots.lastMs ?? snapshots.sinceMs)
    if (snapshots.wasServed && (snapshots.lastMs === undefined || quietMs <= maxAgeMs))
      return unknown(
        'A member has served a snapshot. Run `etcdscope check-backup FILE` on it to see whether it is good.',
      )
    const quiet = `No member was seen serving a snapshot in the last ${formatSpan(quietMs)}.`
    if (quietMs <= maxAgeMs) return unknown(`${quiet} That is too short to show a daily backup.`)
    return warning([`${quiet} There may be no backup, unless the disks are copied.`], ...fix)
  },
}
