import path from 'node:path'
import { maxLogLines } from '../contract/clusters/logKinds'
import { AppError } from '../core/errors'
import { knownMembers } from '../logs/knownMembers'
import { createLogIngest, type LogIngest, type LogTarget } from '../logs/logIngest'
import { createLogParser, maxLogLineLength } from '../logs/parse/logParser'
import type { ClusterRow } from '../store'
import { badFile } from './badFile'
import { textLines } from './textLines'

export interface LogImportOptions extends LogTarget {
  readonly cluster: ClusterRow
  readonly file: string
  readonly member: string | undefined
  readonly timeZone: string | undefined
  readonly nowMs: number
  readonly signal: AbortSignal
}

const linesOf = ({ file, signal }: LogImportOptions, onSkipped = () => {}) =>
  textLines(file, signal, { skip: { longerThan: maxLogLineLength, onSkipped } })

/** Imports the saved log of one member. `trimmed` counts the cluster's lines that the size limit removed afterwards. */
export async function importLog(
  options: LogImportOptions,
): Promise<LogIngest['totals'] & { member: string; trimmed: number }> {
  const { store, cluster, file, nowMs } = options
  const member = options.member ?? (await findMember(options))
  const ingest = createLogIngest(options, { member, type: 'import', name: path.basename(file) }, options.timeZone)
  for await (const lines of linesOf(options, ingest.skip)) await ingest.add(lines, { nowMs })
  const { stored, duplicates, dropped } = ingest.totals
  if (stored + duplicates + dropped === 0) throw notALog(file)
  await ingest.report(null)
  const trimmed = await store.trimLog(cluster, { beforeMs: 0, maxLines: maxLogLines })
  return { ...ingest.totals, member, trimmed }
}

const notALog = (file: string) => badFile(`${file} contains no lines in one of etcd's log formats.`)

/** Finds the member that wrote the log, from the name in its startup lines or the member ID in its Raft lines. */
async function findMember(options: LogImportOptions): Promise<string> {
  const parser = createLogParser({ member: '' })
  const members = knownMembers(options.cluster)
  const names = new Set<string>()
  let hasEntries = false
  for await (const lines of linesOf(options)) {
    for (const { fields } of parser.parse(lines, options.nowMs).entries) {
      const name = fields.name ?? members.find(({ id }) => id === fields.memberId)?.name
      if (name && names.size < 10) names.add(name)
      hasEntries = true
    }
  }
  if (!hasEntries) throw notALog(options.file)
  const [only] = names
  if (only !== undefined && names.size === 1) return only
  const message =
    only === undefined
      ? `${options.file} does not show which member wrote it. Name the member with --member.`
      : `${options.file} contains lines of ${[...names].join(', ')}. Import one file per member.`
  throw new AppError('BAD_SETTING', `${message} Nothing was imported.`, { subject: 'member' })
}
