import { showLine } from '@/app/_client/keyName'
import type { Column } from '@/app/_ui/DataTable'
import { shortPair } from '@/lib/format/shortSummary'
import { ObjectName } from '../history/change/ChangeParts'
import { objectTitle } from '../history/objectNames'
import type { FieldRow } from './prepareCompare'

/** Each environment has a column with its values. An object has no namespace there, because it is in both. */
export function environmentColumns(names: readonly string[]): readonly Column<FieldRow>[] {
  const inBoth = ({ item }: FieldRow) => {
    const [first, second] = item.keys ?? []
    return first?.key === second?.key ? item : { ...item, namespace: null }
  }
  return [
    {
      id: 'object',
      narrow: 'title',
      head: 'Object',
      width: 'minmax(140px, 1fr)',
      cell: (row) => <ObjectName change={inBoth(row)} />,
      text: (row) => objectTitle(inBoth(row)),
      sort: ({ item }) => item.key ?? item.keyBase64 ?? '',
    },
    {
      id: 'what',
      narrow: 'line',
      head: 'Difference',
      width: 'minmax(120px, 1.2fr)',
      cell: ({ label }) => <span className="compare-text">{showLine(label)}</span>,
      text: ({ label }) => label,
    },
    ...names.map(
      (name, side): Column<FieldRow> => ({
        id: `side${side}`,
        head: name,
        width: 'minmax(110px, 1fr)',
        cell: (row) => (row.values.length === 0 ? null : <Value values={row.values} side={side} />),
        text: ({ values }) => values[side] ?? '',
      }),
    ),
  ]
}

function Value({ values, side }: { values: FieldRow['values']; side: number }) {
  const [from, to] = values
  const value = values[side]
  if (value == null) return <span className="compare-text dim">absent</span>
  const shown = from == null || to == null ? value : (shortPair(from, to)[side] ?? value)
  return (
    <span className="compare-text mono" title={value}>
      {showLine(shown)}
    </span>
  )
}
