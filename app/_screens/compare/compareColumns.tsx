import type { Column } from '@/app/_ui/DataTable'
import { Revision } from '@/app/_ui/Figures'
import type { CompareItem } from '@/lib/contract'
import { printKeyName } from '@/lib/core/text/printedKey'
import { typeHint, typeLabelOf } from '@/lib/format/changeLabels'
import { ChangeSummary, ObjectName, OpMark } from '../history/change/ChangeParts'
import { objectTitle } from '../history/objectNames'

export const compareColumns: readonly Column<CompareItem>[] = [
  {
    id: 'op',
    narrow: 'off',
    head: 'Action',
    hint: '+ created, ~ updated, − deleted, ? not known',
    width: '76px',
    cell: (item) => <OpMark op={item.op} />,
    sort: (item) => item.op,
  },
  {
    id: 'object',
    narrow: 'title',
    head: 'Object',
    width: 'minmax(220px, 3fr)',
    cell: (item) => <ObjectName change={item} />,
    text: objectTitle,
    sort: (item) => item.key ?? item.keyBase64 ?? '',
  },
  {
    id: 'what',
    narrow: 'line',
    head: 'Change',
    width: 'minmax(160px, 3fr)',
    cell: (item) => <ChangeSummary change={item} />,
    text: (item) => item.summary,
  },
  {
    id: 'significance',
    narrow: 'side',
    head: 'Type',
    hint: typeHint,
    width: '92px',
    optional: true,
    cell: (item) => (
      <span className="significance" data-significance={item.significance}>
        {typeLabelOf(item)}
      </span>
    ),
    sort: (item) => item.significance,
  },
  {
    id: 'from',
    optional: true,
    head: 'From revision',
    width: '120px',
    align: 'end',
    narrow: 'off',
    cell: (item) => (item.fromRevision === null ? <NoVersion op={item.op} /> : <Revision value={item.fromRevision} />),
    sort: (item) => (item.fromRevision === null ? null : BigInt(item.fromRevision)),
  },
  {
    id: 'to',
    optional: true,
    head: 'To revision',
    width: '120px',
    align: 'end',
    narrow: 'off',
    cell: (item) => (item.toRevision === null ? <NoVersion op={item.op} /> : <Revision value={item.toRevision} />),
    sort: (item) => (item.toRevision === null ? null : BigInt(item.toRevision)),
  },
  {
    id: 'key',
    head: 'Key',
    width: 'minmax(200px, 2fr)',
    optional: true,
    cell: (item) => (
      <span className="mono" title={printKeyName(item)}>
        {printKeyName(item)}
      </span>
    ),
    text: printKeyName,
    sort: printKeyName,
  },
]

function NoVersion({ op }: Pick<CompareItem, 'op'>) {
  if (op !== 'create' && op !== 'delete') return <span className="dim">unknown</span>
  return (
    <span className="dim" title="The key did not exist at this time">
      absent
    </span>
  )
}
