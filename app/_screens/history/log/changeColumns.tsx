import { showLine } from '@/app/_client/keyName'
import type { Column } from '@/app/_ui/DataTable'
import { Bytes, Revision } from '@/app/_ui/Figures'
import { Icon } from '@/app/_ui/Icon'
import type { Change } from '@/lib/contract'
import { printKeyName } from '@/lib/core/text/printedKey'
import { authorOf } from '@/lib/format/author'
import { foundLater, typeHint, typeLabelOf } from '@/lib/format/changeLabels'
import { matchedLine } from '@/lib/format/matchedLine'
import { ChangeSummary, ChangeTime, Manager, NameParts, ObjectName, OpMark, Writer } from '../change/ChangeParts'
import { objectTitle } from '../objectNames'
import { GroupSummary, groupNameParts } from './GroupParts'
import type { GroupRow, LogRow } from './prepareRows'

/** Defines a column that has cells only for changes and groups. Leader changes and gaps span the whole row. */
function column({
  group,
  ...definition
}: Omit<Column<LogRow>, 'cell' | 'text'> & {
  readonly cell: (change: Change) => React.ReactNode
  /** The cell of a group. `newest` shows the cell of its newest change. By default, it is empty. */
  readonly group?: 'newest' | ((row: GroupRow) => React.ReactNode)
  readonly text: (change: Change) => string
}): Column<LogRow> {
  return {
    ...definition,
    cell(row) {
      // The keys of the first read have no author in common.
      if (row.kind === 'group' && row.entry.kind === 'first-read' && writerColumns.includes(definition.id)) return null
      if (row.kind === 'group') return group === 'newest' ? definition.cell(row.entry.change) : group?.(row)
      if (row.kind !== 'change') return null
      const cell = definition.cell(row.change)
      return row.isMember && definition.id === 'object' ? <span className="group-member">{cell}</span> : cell
    },
    text: (row) => (row.kind === 'change' ? definition.text(row.change) : ''),
  }
}

const writerColumns = ['manager', 'by']

function GroupName({ entry, isOpen }: GroupRow) {
  const parts = groupNameParts(entry)
  return (
    <span className="object-name group-name" title={parts.name}>
      <span role="img" aria-label={isOpen ? 'expanded' : 'collapsed'}>
        <Icon name={isOpen ? 'down' : 'right'} size={14} />
      </span>
      <NameParts {...parts} />
    </span>
  )
}

/** The columns are not sortable, because leader changes and gaps are positioned by time. */
export const changeColumns: readonly Column<LogRow>[] = [
  column({
    id: 'time',
    group: 'newest',
    narrow: 'side',
    head: 'Time',
    width: 'var(--time-width, 142px)',
    cell: (change) => (
      <span className="mono dim">
        <ChangeTime change={change} />
      </span>
    ),
    text: (change) => change.at,
  }),
  column({
    id: 'revision',
    group: 'newest',
    head: 'Revision',
    width: '100px',
    align: 'end',
    optional: true,
    cell: (change) => <Revision value={change.revision} />,
    text: (change) => change.revision,
  }),
  column({
    id: 'op',
    narrow: 'off',
    head: 'Action',
    hint: '+ created, ~ updated, − deleted',
    width: '58px',
    cell: (change) => <OpMark op={change.op} />,
    text: (change) => change.op,
  }),
  column({
    id: 'object',
    narrow: 'title',
    head: 'Object',
    width: 'minmax(150px, 2.8fr)',
    cell: (change) => (
      <>
        <ObjectName change={change} />
        {change.origin === 'resync' && (
          <small className="resync-tag" title={foundLater.meaning}>
            {foundLater.label}
          </small>
        )}
      </>
    ),
    group: (row) => <GroupName {...row} />,
    text: objectTitle,
  }),
  column({
    id: 'change',
    narrow: 'off',
    head: 'Type',
    hint: typeHint,
    width: '84px',
    cell: (change) => (
      <span className="significance" data-significance={change.significance}>
        {typeLabelOf(change)}
      </span>
    ),
    text: (change) => change.significance,
  }),
  column({
    id: 'what',
    narrow: 'line',
    head: 'Change',
    width: 'minmax(200px, 3.4fr)',
    cell: (change) =>
      change.match === undefined ? (
        <ChangeSummary change={change} />
      ) : (
        <span className="mono" title={`${change.summary}\nLine ${change.match.was}: ${showLine(change.match.line)}`}>
          {showLine(matchedLine(change.match))}
        </span>
      ),
    group: (row) => <GroupSummary {...row} />,
    text: (change) => change.summary,
  }),
  column({
    id: 'manager',
    group: 'newest',
    head: 'Manager',
    hint: 'The program that made the write, by the name that it gave to Kubernetes.',
    width: 'minmax(var(--author-width, 80px), 1fr)',
    cell: (change) => (
      <span className="mid">
        <Manager change={change} />
      </span>
    ),
    text: (change) => change.manager ?? '',
  }),
  column({
    id: 'by',
    group: 'newest',
    head: 'Author',
    width: 'minmax(var(--author-width, 90px), 1fr)',
    cell: (change) => <Writer change={change} />,
    text: ({ by, manager }) => (by === undefined ? (manager ?? '') : authorOf(by)),
  }),
  column({
    id: 'size',
    head: 'Size',
    width: '80px',
    align: 'end',
    optional: true,
    cell: (change) => (change.op === 'delete' ? null : <Bytes value={change.valueBytes} />),
    text: (change) => String(change.valueBytes),
  }),
  column({
    id: 'version',
    head: 'Version',
    width: '72px',
    align: 'end',
    optional: true,
    cell: (change) => (change.op === 'delete' ? null : change.version === '0' ? 'unknown' : change.version),
    text: (change) => change.version,
  }),
  column({
    id: 'key',
    head: 'Key',
    width: 'minmax(200px, 2fr)',
    optional: true,
    cell: (change) => (
      <span className="mono" title={printKeyName(change)}>
        {printKeyName(change)}
      </span>
    ),
    text: printKeyName,
  }),
]
