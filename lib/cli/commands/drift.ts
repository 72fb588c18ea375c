import type { DriftEdit, DriftField } from '../../contract'
import { authorOrManager } from '../../format/author'
import { driftNoteTexts, driftSentence, driftValueText } from '../../format/driftText'
import { timeColumn } from '../changeColumns'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { formatObject } from '../objectKey'
import { firstItems } from '../pages'
import { queryCommand } from '../queryCommand'
import { Table, type TerminalColumn, writeRows } from '../terminal/table'

const [driftCode, incompleteCode] = [1, 5]

export const drift = queryCommand(
  {
    name: 'drift',
    summary: 'list the hand edits that are in effect on objects of Helm, Argo CD or Flux',
    about:
      'Prints one line for each field, newest edit first. To undo an edit, pass its object to `etcdscope rollback`, ' +
      'with the revision in the column UNDO as --undo.',
    options: {
      namespace: { short: 'n', value: 'NAME', help: 'check only the objects in this namespace' },
      strict: { help: 'also count an unrecorded time as incomplete, such as that before the recording' },
      ...clusterOption,
    },
    examples: [{ line: 'etcdscope drift -n shop', description: 'check a namespace before a release' }],
    exitCodes: {
      0: 'no drift',
      [driftCode]: 'drift found',
      4: 'configuration, database or server error',
      [incompleteCode]: 'no drift found, but not everything could be checked',
    },
    failureCode: 4,
  },
  async ({ namespace, strict, cluster: named }, { source, terminal, asJson, printJson }) => {
    const { name: cluster } = await chosenCluster(source, named)
    const { items, first } = await firstItems(
      (page) => source.request('drift', { cluster, namespace, ...page }),
      Infinity,
    )
    const isComplete = first.isComplete && !(strict && first.caveats.length > 0)
    if (asJson) await printJson({ ...first, items, nextCursor: null })
    else {
      await writeRows(new Table(columns, terminal), items.flatMap(linesOf), terminal)
      for (const note of new Set(items.flatMap(({ notes }) => notes))) terminal.note(`${note}: ${driftNoteTexts[note]}`)
      terminal.note(`${driftSentence({ ...first, isComplete })}.`)
    }
    return items.length > 0 ? driftCode : isComplete ? 0 : incompleteCode
  },
)

interface Line {
  readonly edit: DriftEdit
  readonly field: string
  readonly managed: string
  readonly present: string
}

function linesOf(edit: DriftEdit): Line[] {
  if (edit.op === 'delete') return [{ edit, field: '(object)', managed: 'exists', present: 'deleted' }]
  if (edit.fields.length === 0) return [{ edit, field: '(unknown)', managed: 'unknown', present: 'unknown' }]
  const lineOf = (field: DriftField) => ({
    edit,
    field: field.path,
    managed: driftValueText(field, 'managed'),
    present: driftValueText(field, 'present'),
  })
  const more = edit.fieldCount - edit.fields.length
  return [
    ...edit.fields.map(lineOf),
    ...(more > 0 ? [{ edit, field: `(${more} more)`, managed: '', present: '' }] : []),
  ]
}

const columns: readonly TerminalColumn<Line>[] = [
  { head: 'OBJECT', text: ({ edit }) => formatObject(edit), minWidth: 16, cut: 'start' },
  { head: 'FIELD', text: ({ field }) => field, minWidth: 16, cut: 'start' },
  { head: 'MANAGED', text: ({ managed }) => managed, minWidth: 8, cut: 'start' },
  { head: 'PRESENT', text: ({ present }) => present, minWidth: 8, cut: 'start' },
  { head: 'AUTHOR', text: ({ edit }) => authorOrManager(edit) || 'unknown', minWidth: 8 },
  {
    head: timeColumn.head,
    text: ({ edit: { at } }) => (at === null ? 'unknown' : timeColumn.text({ at })),
    wideOnly: true,
  },
  { head: 'UNDO', text: ({ edit }) => (edit.canUndo && edit.revision) || '-' },
  { head: 'NOTES', text: ({ edit }) => edit.notes.join(',') || '-', minWidth: 8 },
]
