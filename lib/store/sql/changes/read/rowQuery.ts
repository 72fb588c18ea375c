import { codeBits, markBits } from '../../../block/kinds'
import { int } from '../../engine/columns'
import type { Order } from '../blocks/blockSource'
import { allOf, noCondition } from '../blocks/buildBlock'
import { changeColumns, type StoredChange } from '../changeColumns'
import type { Selection, Span } from './selection'

const withAuthor = {
  ...changeColumns,
  whoId: int.orNull('(SELECT who_id FROM audit_match AS m WHERE m.epoch_id = c.epoch_id AND m.revision = c.revision)'),
}
export type Row = StoredChange & { readonly whoId?: number | null }

/** For changes that an index finds without blocks. SQL applies `only`, and `matches` is the test of their kinds. */
export function rowQueryOf(span: Span, { kinds, keys }: Selection, order: Order) {
  const beyond = span.after && {
    sql: `AND (c.revision + 0, c.ordinal) ${order === 'desc' ? '<' : '>'} (?, ?)`,
    values: [span.after.revision, span.after.ordinal],
  }
  return {
    columns: kinds.content.withAuthors ? withAuthor : changeColumns,
    only: allOf(beyond ?? noCondition, span.only, keys.ofChange, kinds.content.only),
    matches(row: Row): boolean {
      const { resourceId, namespaceId } = row.key()
      const verdicts = kinds.verdictsOf({
        resourceId: resourceId ?? 0,
        namespaceId: namespaceId ?? 0,
        managerId: row.managerId ?? 0,
        whoId: row.whoId ?? 0,
        code: row.kind & codeBits,
        marks: (row.markBits ?? 0) & markBits,
      })
      return ((verdicts >> kinds.situationOf(span.epoch.epoch, row.revision, row.fields().atMs)) & 1) === 1
    },
  }
}
