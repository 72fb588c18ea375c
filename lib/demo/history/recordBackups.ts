import { timeOf } from '../../core/time/instant'
import type { BackupCheckWriter, StoreReader } from '../../store'
import { type HistoryContext, readingAt } from './past'

/** The job that takes each backup checks it this much later. */
const checkedAfterMs = 5_000

/** Reports the story's backups as good, as `etcdscope check-backup` would. */
export async function recordBackups(past: HistoryContext, reader: StoreReader, reports: BackupCheckWriter) {
  const { cluster, story, writer } = past
  const { epoch } = await writer.cursor(cluster)
  for (const atMs of story.backupsMs) {
    const { revision } = readingAt(past, atMs)
    const nextMs = await reader.timeOf(cluster, epoch, revision + 1n)
    await reports.saveBackupCheck(cluster, {
      verdict: 'good',
      file: `etcd-${timeOf(atMs).slice(0, 16).replace(':', '')}.db`,
      revision: String(revision),
      epoch,
      keys: null,
      outdatedAt: timeOf(nextMs ?? atMs),
      problems: [],
      notes: [],
      at: timeOf(atMs + checkedAfterMs),
      by: 'backup-job',
    })
  }
}
