import type { Change } from '../../../contract'
import { operationHref } from '../../../contract/plain'
import { externalHref } from '../../../core/basePath'
import { printKey, printKeyName } from '../../../core/text/printedKey'
import { kindLabelOfResource } from '../../../format/kindLabel'
import { formatCount, plural } from '../../../format/units'
import { changeIdOf } from '../../../history/changes/changeWithId'
import type { Totals } from '../../evidence/formats'
import { type Html, html, table } from '../html'
import { utcTime } from '../svgChart'
import type { AuthorCounts, AuthorKind, AuthorTally } from './authorTally'
import type { Operation } from './operationStream'

/** The parts of a cover sheet that say who changed how much. They name objects, and have no values. */

/** Authors other than people beyond this number share one row. */
const maxRows = 25

type Count = 'operations' | 'changes' | 'exactChanges'
const sumOf = <K extends string>(rows: readonly Record<K, number>[], count: K) =>
  rows.reduce((sum, row) => sum + row[count], 0)

const kindLabels: readonly (readonly [AuthorKind, string])[] = [
  ['person', 'People'],
  ['uncertain', 'Uncertain authors'],
  ['automation', 'Automation'],
  ['unknown', 'Unknown authors'],
]

export function countsSection(tally: AuthorTally, totals: Totals): Html {
  const sum = (kind: AuthorKind, count: Count) => sumOf(tally.authors(kind), count)
  const found = sum('firstRead', 'changes')
  const operations = kindLabels.reduce((all, [kind]) => all + sum(kind, 'operations'), 0)
  return html`<h2>Operations by author</h2>
<p><small>An operation is a Helm run, a sync, a drain, a transaction or a command with several writes. Any other change counts as one. Only the changes in the file are counted.</small></p>
${table(
  ['Authors', 'Operations', 'Changes'],
  [
    ...kindLabels.map(([kind, label]) => [
      label,
      formatCount(sum(kind, 'operations')),
      formatCount(sum(kind, 'changes')),
    ]),
    ...(found > 0 ? [['Found when recording began', 'none', formatCount(found)]] : []),
    ['Total', formatCount(operations), formatCount(totals.changes)].map((text) => html`<b>${text}</b>`),
  ],
)}
${authorTable(
  'People',
  'Exact: the audit event proves the author. Likely: no request of another user fits the change.',
  tally.authors('person'),
  { hasConfidence: true, limit: Number.POSITIVE_INFINITY },
)}
${authorTable('Uncertain authors', 'The audit log does not show which request made these changes. They count for none of the candidates.', tally.authors('uncertain'))}
${authorTable('Automation', 'Service accounts, Nodes, the control plane, and the users that are marked or in the automation setting.', tally.authors('automation'), { hasConfidence: true })}
${authorTable('Unknown authors', 'A person can have made these changes. A client chooses its own field manager, and an operation counts for that of its first change.', tally.authors('unknown'))}
${excludedTable(totals)}`
}

function authorTable(
  heading: string,
  note: string,
  authors: readonly AuthorCounts[],
  { hasConfidence = false, limit = maxRows } = {},
) {
  if (authors.length === 0) return null
  const cellsOf = (name: string, of: readonly AuthorCounts[]) => {
    const [changes, exact] = [sumOf(of, 'changes'), sumOf(of, 'exactChanges')]
    return [
      name,
      ...[sumOf(of, 'operations'), changes, ...(hasConfidence ? [exact, changes - exact] : [])].map(formatCount),
    ]
  }
  const others = authors.slice(limit)
  return html`<h3>${heading}</h3>
<p><small>${note}</small></p>
${table(
  ['Author', 'Operations', 'Changes', ...(hasConfidence ? ['Exact', 'Likely'] : [])],
  [
    ...authors.slice(0, limit).map((one) => cellsOf(one.name, [one])),
    ...(others.length > 0 ? [cellsOf('All others', others)] : []),
  ],
)}`
}

function excludedTable({ excluded = [] }: Totals): Html | null {
  if (excluded.length === 0) return null
  const others = excluded.slice(maxRows)
  const rows = [
    ...excluded.slice(0, maxRows),
    ...(others.length > 0 ? [{ author: 'All others', changes: sumOf(others, 'changes') }] : []),
  ]
  return html`<h3>Left out by the filter</h3>
<p><small>The filter by author left out ${plural(sumOf(excluded, 'changes'), 'change')}, which the counts above do not include.</small></p>
${table(
  ['Author', 'Changes'],
  rows.map(({ author, changes }) => [author, formatCount(changes)]),
)}`
}

export function operationsSection(tally: AuthorTally, cluster: string, externalUrl: string | undefined): Html | null {
  const authors = [...tally.authors('person'), ...tally.authors('uncertain')].filter(({ listed }) => listed !== null)
  if (authors.length === 0) return null
  const linked = (text: string, { epoch, revision, ordinal }: Change) => {
    const href = operationHref(cluster, changeIdOf({ epoch, revision: BigInt(revision), ordinal }))
    return externalUrl ? html`<a href="${externalHref(externalUrl, href)}">${text}</a>` : text
  }
  const sections = authors.map((author) => {
    const listed = tally.oldestOf(author)
    const all = plural(author.operations, 'operation')
    return html`<h3>${author.name}</h3>
<p><small>${listed.length < author.operations ? `The first ${formatCount(listed.length)} of ${all}. The file has every change.` : `${all}.`}</small></p>
${table(
  ['Time', 'Operation', 'Changes', 'Confidence', 'Revisions'],
  listed.map((one) => [
    `${one.first.atSource === 'observed' ? '' : 'about '}${utcTime(Date.parse(one.first.at))}`,
    linked(operationText(one), one.first),
    formatCount(one.changes),
    confidenceOf(one),
    revisionsOf(one),
  ]),
)}`
  })
  return html`<h2>Operations of each person</h2>\n${sections}`
}

function verbOf({ op, marks = [] }: Change): string {
  if (op !== 'update') return op === 'create' ? 'Created' : 'Deleted'
  if (marks.includes('deletion-requested')) return 'Requested the deletion of'
  if (marks.includes('cordon-changed')) return marks.includes('uncordoned') ? 'Uncordoned' : 'Cordoned'
  return 'Updated'
}

function objectText(change: Change): string {
  const { resource, kind, namespace, name } = change
  if (resource === null || name === null) return printKeyName(change)
  return `${kind ?? kindLabelOfResource(resource)} ${printKey(namespace === null ? name : `${namespace}/${name}`)}`
}

function operationText({ first, last, changes }: Operation): string {
  // The first change of a drain is its cordon, which has the title of a command.
  const { tool, title } = last.grouping?.operation ?? {}
  const write = `${verbOf(first)} ${objectText(first)}`
  if (changes === 1) return tool === 'helm' || tool === 'sync' || tool === 'drain' ? `${title}: ${write}` : write
  if (tool === 'command') return `${title}: ${write}, and ${plural(changes - 1, 'more change')}`
  return `${title}${tool === 'helm' && first.namespace !== null ? `, in ${first.namespace}` : ''}`
}

function confidenceOf({ first, changes, exactChanges }: Operation): string {
  if (first.by?.certainty === 'oneOf') return 'uncertain'
  return exactChanges === changes ? 'exact' : 'likely'
}

function revisionsOf({ first, last }: Operation): string {
  const range = first.revision === last.revision ? first.revision : `${first.revision} to ${last.revision}`
  return first.epoch === 1 ? range : `${range} of epoch ${first.epoch}`
}
