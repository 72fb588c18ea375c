import { stat } from 'node:fs/promises'
import path from 'node:path'
import { maxLogLines } from '../contract/clusters/logKinds'
import { AppError } from '../core/errors'
import { knownMembers } from '../logs/knownMembers'
import { createLogIngest, type LogIngest, type LogTarget } from '../logs/logIngest'
import { createLogParser, type LogParser, maxLogLineLength } from '../logs/parse/logParser'
import type { ClusterRow } from '../store'
import { badFile } from './badFile'
import { logsIn } from './combinedLogs'
import { textLines } from './textLines'

export interface LogImportOptions extends LogTarget {
  readonly cluster: ClusterRow
  readonly file: string
  readonly member: string | undefined
  readonly timeZone: string | undefined
  readonly nowMs: number
  readonly signal: AbortSignal
}

interface LogImport {
  readonly member: string
  readonly trimmed: number
  readonly advice: string | null
  readonly assumedZone: string | null
  readonly skipped: string[]
}

const linesOf = ({ file, signal }: LogImportOptions, onSkipped = () => {}) =>
  textLines(file, signal, { skip: { longerThan: maxLogLineLength, onSkipped } })

/** Imports the saved log of one member. `trimmed` counts the cluster's lines that the size limit removed afterwards. */
export async function importLog(options: LogImportOptions): Promise<LogIngest['totals'] & LogImport> {
  const { store, cluster, file, nowMs } = options
  const member = options.member ?? (await findMember(options))
  const source = { member, type: 'import' as const, name: path.basename(file) }
  const ingest = createLogIngest(options, source, options.timeZone, await findOrigin(options, member))
  for await (const lines of linesOf(options, ingest.skip)) await ingest.add(lines, { nowMs })
  const { stored, duplicates, dropped } = ingest.totals
  if (stored + duplicates + dropped === 0) throw notALog(file, ingest)
  await ingest.report(null)
  const trimmed = await store.trimLog(cluster, { beforeMs: 0, maxLines: maxLogLines })
  const assumedZone = ingest.assumedZone()
  return {
    ...ingest.totals,
    member,
    trimmed,
    assumedZone,
    advice: ingest.advice(),
    skipped: ingest.skipped.sentences(),
  }
}

const notALog = (file: string, { skipped, advice }: Pick<LogParser, 'skipped' | 'advice'>) =>
  badFile(`${skipped.after(`${file} contains no lines of an etcd member.`)} ${advice() ?? ''}`.trim())

/** Returns the origin of the member's lines if the file has several logs, as from `docker compose logs`. */
async function findOrigin(options: LogImportOptions, member: string): Promise<string | undefined> {
  // A pipe can be read only once.
  if (!(await stat(options.file).catch(() => null))?.isFile()) return undefined
  const parser = createLogParser({ member, isSurvey: true })
  for await (const lines of linesOf(options)) {
    const { entries, unrecognized } = parser.parse(lines, options.nowMs)
    if (entries.length > 0 && unrecognized === 0 && parser.origins.size === 0) break
  }
  const origins = logsIn(parser)
  if (origins.length <= 1) return origins[0]
  const words = (name: string) => `-${name.replace(/[_.@/]/g, '-')}-`
  const named = origins.includes(member) ? [member] : origins.filter((one) => words(one).includes(words(member)))
  if (named.length === 1) return named[0]
  const own: string[] = []
  for (const origin of origins) if ((await writersOf(options, origin)).names.has(member)) own.push(origin)
  if (own.length === 1) return own[0]
  throw badFile(`${options.file} merges the logs of ${origins.join(', ')}. Name one with --member, or split the file.`)
}

/** Finds the members that wrote the log, from the name in their startup lines or the member ID in their Raft lines. */
async function writersOf(options: LogImportOptions, origin?: string) {
  const parser = createLogParser({ member: '', origin })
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
  return { names, hasEntries, parser }
}

async function findMember(options: LogImportOptions): Promise<string> {
  const { names, hasEntries, parser } = await writersOf(options)
  if (!hasEntries) throw notALog(options.file, parser)
  const [only] = names
  if (only !== undefined && names.size === 1) return only
  const message =
    only === undefined
      ? `${options.file} does not show which member wrote it. Name the member with --member.`
      : `${options.file} contains lines of ${[...names].join(', ')}. ${parser.origins.size > 1 ? 'Name one with --member' : 'Import one file per member'}.`
  throw new AppError('BAD_SETTING', `${message} Nothing was imported.`, { subject: 'member' })
}
