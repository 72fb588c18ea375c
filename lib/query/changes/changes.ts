import type { AnswerOf, InputOf } from '../../contract'
import { timeOf } from '../../core/time/instant'
import { authorsOf } from '../../history/audit/auditItem'
import { changeFilter } from '../../history/changes/changeFilter'
import { findChanges } from '../../history/changes/findChanges'
import { positionBefore, precedes } from '../../history/changes/positions'
import type { FoundChange } from '../../history/changes/searchEdits'
import { changeItem } from '../../history/common/changeItem'
import { pageFrom, positionShape, readCursor, writeCursor } from '../../history/common/pageCursor'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { ChangePosition } from '../../store/store'
import { oldestMsOf, readsChanges, searchStoppedAt } from '../caveats/readsChanges'
import { kindNames } from '../common/kinds'

export async function changes(scope: Scope, input: InputOf<'changes'>): Promise<AnswerOf<'changes'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const filter = await changeFilter(scope, cluster, input)
  const kind = `changes-${input.order}`
  const after = readCursor(input.cursor, kind, positionShape)
  const position = after && { epoch: after[0], revision: BigInt(after[1]), ordinal: after[2] }
  const { rows, unsearched } = await findChanges(
    scope,
    cluster,
    filter,
    { order: input.order, limit: input.limit + 1, after: position },
    input.values === 'false' ? 0 : undefined,
  )
  const kinds = await kindNames(scope, cluster)
  const byOf = await authorsOf(scope, cluster, rows)
  const itemOf = (row: FoundChange) => ({ ...changeItem(row, kinds, byOf(row)), match: row.match })
  const cursorOf = ({ epoch, revision, ordinal }: ChangePosition) =>
    writeCursor(kind, [epoch, String(revision), ordinal])
  const page = pageFrom(rows, input.limit, itemOf, cursorOf)
  await readsChanges(
    scope,
    cluster,
    filter,
    input.order === 'desc' ? oldestMsOf(cluster, filter, rows, input.limit) : undefined,
  )
  if (unsearched) searchStoppedAt(scope, unsearched.atMs, input.order)
  const searched = unsearched && {
    search: {
      from: timeOf(cluster.epochs.at(-1)?.lastMs ?? unsearched.atMs),
      until: timeOf(unsearched.atMs),
      cursor: cursorOf(positionBefore(unsearched, input.order)),
      completeItems: rows.filter((row) => precedes(row, unsearched, input.order)).length,
    },
  }
  return { ...page, ...searched }
}
