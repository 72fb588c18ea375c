import type { DoctorReport } from '../../contract'
import { logGroupText } from '../../format/logGroup'
import { formatUtc } from '../../format/units'
import type { NotableMessage } from '../../incidents/evidence/notableMessages'
import { checksSection } from './checksSection'
import { type Html, html, list, table } from './html'
import type { Mask } from './maskNames'
import { type SnapshotUsage, snapshotSection } from './snapshotSection'

/** The sections that only a report about saved files has. */

export interface FileResult {
  readonly name: string
  readonly result: string
  readonly isRead: boolean
}

export interface ReportInput {
  readonly files: readonly FileResult[]
  readonly snapshots: readonly SnapshotUsage[]
  /** False if there are only snapshots. */
  readonly hasMembers: boolean
  readonly withoutLog: readonly string[]
  /** The names given to logs and metrics that belong to no known member. */
  readonly unmatched: readonly string[]
  readonly hasTimes: boolean
  readonly checks: DoctorReport
  readonly notable: readonly NotableMessage[]
}

export const notableHeading = 'Errors and frequent warnings in the logs'

export function notableText(message: NotableMessage): string {
  const times = new Set([message.firstAt, message.lastAt].map((at) => formatUtc(Date.parse(at))))
  return `${[...times].join(' to ')}: ${logGroupText(message)}`
}

export const scopeOfInput =
  'Only the logs, metrics and settings of etcd were examined. The Nodes and workloads in a dump or support bundle were not.'

export const limitsOfInput = ({ files, withoutLog, unmatched }: ReportInput, hasMetrics: boolean, mask: Mask) =>
  list('What the files cannot show', [
    scopeOfInput,
    ...(hasMetrics
      ? []
      : ['There are no metrics over time. Disk latency, CPU, memory, network delay and load are unknown.']),
    ...(withoutLog.length === 0 ? [] : [mask(`No log was identified for ${withoutLog.join(', ')}.`)]),
    ...(unmatched.length === 0
      ? []
      : [
          mask(
            `The data of ${unmatched.join(', ')} could not be matched to a member. It does not count toward the quorum, and incidents that only it shows may be missing.`,
          ),
        ]),
    ...(files.every(({ isRead }) => isRead) ? [] : ['Some files could not be read. They are listed at the end.']),
    'An incident may have begun before the files start, or continued after they end.',
  ])

export function noIncidentIn({ checks, notable }: ReportInput): string {
  if (checks.items.some(({ status }) => status === 'failed'))
    return 'No incident of etcd was identified, but a check failed. See Checks below.'
  return notable.length > 0
    ? 'No incident of etcd was identified, but the logs have the messages below.'
    : 'The files show no incident of etcd.'
}

export function fileSections(
  { files, checks, snapshots, hasMembers }: ReportInput,
  isMasked: boolean,
  mask: Mask,
): Html {
  const rows = [true, false].flatMap((wanted) => files.filter(({ isRead }) => isRead === wanted))
  return html`${hasMembers ? checksSection(checks, mask) : null}
${snapshots.map((one, at) => snapshotSection(one, at, isMasked))}
<h2>Files</h2>
${table(
  ['File', 'Result'],
  // File names and errors can contain names that the mask does not know.
  rows.map(({ name, result, isRead }, at) => [
    isMasked ? `file-${at + 1}` : name,
    isRead ? mask(result) : `Not read. ${isMasked ? '' : result}`,
  ]),
)}`
}
