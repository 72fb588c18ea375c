import { plural } from '../../../format/units'
import { authorsOf } from '../../../query/audit/auditItem'
import { changeWithId } from '../../../query/changes/changeWithId'
import { messageSummaryOf } from '../../../query/changes/messageSummaryOf'
import type { ClusterRow, StoreReader } from '../../../store'
import { detailsOf } from '../../evaluation/changeLabels'
import { changeSentence } from '../../rules/defaultSummary'
import { isoOf, type NotifiedAlert } from '../notification'

/** An alert that counts describes only its newest change. This describes its other unsent ones, without their values. */
export async function earlierChangesOf(
  reader: StoreReader,
  cluster: ClusterRow,
  { annotations, newChanges = 1 }: NotifiedAlert,
) {
  const ids = (annotations.change_ids ?? '').split(' ').slice(-newChanges, -1)
  const rows = (await Promise.all(ids.map((id) => changeWithId(reader, cluster, id)))).filter((row) => row !== null)
  const byOf = await authorsOf({ reader }, cluster, rows)
  const changes: NotifiedAlert['earlierChanges'] = await Promise.all(
    rows.map(async (row) => {
      const summary = await messageSummaryOf(reader, cluster, row)
      const labels = detailsOf({ ...row, summary, by: byOf(row), isUncertain: false, hasWaited: false })
      const { changeId = '', author = '' } = labels
      const annotations = {
        change_id: changeId,
        change_at: isoOf(row.atMs),
        change_at_source: row.atSource,
        change_author: author,
      }
      return { summary: `${cluster.name}: ${changeSentence(labels)}`, labels, annotations }
    }),
  )
  const omitted = newChanges - 1 - changes.length
  const summary = `${plural(omitted, 'earlier change')}, which only History lists`
  const rest = {
    summary,
    labels: { omitted: String(omitted) },
    annotations: { ...changes[0]?.annotations, change_author: 'authors that History names' },
  }
  return omitted > 0 ? [...changes, rest] : changes
}
