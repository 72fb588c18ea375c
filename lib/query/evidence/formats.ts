import type { Change } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import { estimatedTimeText } from '../../format/estimatedTime'
import type { ChangedFields } from '../../history/values/changedFields'
import { csvColumns, csvStart, rowOf } from './csvColumns'
import type { limitationsOf } from './limitations'

/** The header of an export of changes. docs/reference/auditing.md describes the CSV and NDJSON formats. */

export interface Header extends Awaited<ReturnType<typeof limitationsOf>> {
  readonly cluster: string
  readonly exportedAt: string
  readonly etcdscopeVersion: string
  readonly filters: Readonly<Record<string, unknown>>
  /** With the filter for people, the users that count as automation. A leading minus marks an exception. */
  readonly automation?: readonly string[]
  readonly from: string | null
  readonly to: string
  /** Continues this export. */
  readonly position?: string
  readonly chainHead: string | null
}

export interface Totals {
  changes: number
  estimatedTimes: number
  withoutAuthor: number
  /** The changes that the filter by author left out. */
  excluded?: readonly { readonly author: string; readonly changes: number }[]
}

export interface Format {
  readonly mediaType: string
  header(header: Header): string
  change(change: Change & ChangedFields): string
  footer(totals: Totals): string
}

const ndjsonLine = (type: string, content: object) => `${stringifyExactJson({ type, ...content })}\n`

const ndjson: Format = {
  mediaType: 'application/x-ndjson; charset=utf-8',
  header: (header) => ndjsonLine('export', header),
  change: (change) => ndjsonLine('change', change),
  footer: (totals) => ndjsonLine('end', totals),
}

const row = rowOf(csvColumns)

const csv: Format = {
  mediaType: 'text/csv; charset=utf-8',
  header: ({
    cluster,
    exportedAt,
    etcdscopeVersion,
    filters,
    automation,
    from,
    to,
    position,
    chainHead,
    gaps,
    warnings,
  }) =>
    [
      csvStart,
      row({
        type: 'export',
        time: exportedAt,
        summary: `Changes in cluster ${cluster} from ${from ?? 'the start of the history'} to ${to}.`,
        note: `Filters: ${JSON.stringify(filters)}. ${automation ? `Automation: ${JSON.stringify(automation)}. ` : ''}Gaps: ${gaps.length}. Chain head: ${chainHead ?? 'none'}. ${position ? `Position: ${position}. ` : ''}etcdscope ${etcdscopeVersion}.`,
      }),
      ...gaps.map(({ epoch, fromRevision, toRevision, reason, keyPrefixes }) =>
        row({
          type: 'gap',
          epoch: String(epoch),
          summary: `Revisions ${fromRevision} to ${toRevision} are not recorded: ${reason}.`,
          key: keyPrefixes?.join(' '),
        }),
      ),
      ...warnings.map((summary) => row({ type: 'warning', summary })),
    ].join(''),
  change({ by, ...change }) {
    const author = by?.certainty === 'oneOf' ? undefined : by
    const candidates = by?.certainty === 'oneOf' ? [by, ...(by.alternatives ?? [])] : []
    return row({
      type: 'change',
      time: change.at,
      time_estimated: String(change.atSource !== 'observed'),
      epoch: String(change.epoch),
      revision: change.revision,
      operation: change.op,
      resource: change.resource,
      namespace: change.namespace,
      name: change.name,
      summary: change.summary,
      user: author?.user,
      impersonated_user: author?.actingAs,
      client: author?.tool,
      confidence: by?.certainty ?? 'unknown',
      candidates: candidates
        .map(({ user, actingAs }) => (actingAs === null ? user : `${user} as ${actingAs}`))
        .join('; '),
      field_manager: change.manager,
      key: change.key ?? `base64:${change.keyBase64}`,
      fields: stringifyExactJson(change.fields),
      note: [change.writtenBetween && estimatedTimeText(change), change.note].filter(Boolean).join(' '),
    })
  },
  footer: ({ changes, estimatedTimes, withoutAuthor, excluded = [] }) =>
    excluded.map((one) => row({ type: 'excluded', user: one.author, summary: `Changes: ${one.changes}.` })).join('') +
    row({
      type: 'end',
      summary: `Changes: ${changes}. With an estimated time: ${estimatedTimes}. Without a single known author: ${withoutAuthor}.`,
    }),
}

export const formats = { csv, ndjson }
