import type { Cluster, ResponseOf } from '../../contract'
import { isMissing } from '../../contract/history/gaps'
import { repairedText } from '../../contract/history/repairs'
import { scopeText } from '../../core/cluster/recordingScope'
import { AppError } from '../../core/errors'
import { printKeyName } from '../../core/text/printedKey'
import { progressReporter } from '../../format/progressLine'
import { prunedHeadNote } from '../../format/pruned'
import { chosenCluster } from '../chosenCluster'
import { queryCommand } from '../queryCommand'
import type { EtcdComparison, Source } from '../source/source'
import { visibleText } from '../terminal/visibleText'
import { withProgress } from '../withProgress'

interface Verified {
  readonly cluster: Cluster
  readonly record: ResponseOf<'verify'>
  readonly etcd: EtcdComparison | null
}

export const verify = queryCommand(
  {
    name: 'verify',
    summary: 'verify the integrity of the recorded history',
    about:
      'Uses the hash chain to detect modified, added or deleted rows, and compares authors with the audit log. ' +
      'If etcd is reachable, the latest state ' +
      'is also compared with it. Save the head hash and pass it to --head later to detect truncated or ' +
      'rewritten history.',
    options: {
      head: {
        value: 'HEX',
        form: { pattern: /^[0-9a-f]{64}$/i, message: 'must be the 64 hex digits printed by an earlier verify' },
        help: 'check that the chain still contains this previously saved head hash',
      },
    },
    examples: [{ line: 'etcdscope verify', description: 'verify all clusters and print their head hashes' }],
    exitCodes: { 1: 'verification failed or could not be completed' },
  },
  async ({ head }, { source, terminal, asJson, printJson }) => {
    const knownHead = head?.toLowerCase()
    const found: Verified[] = []
    for (const { name } of (await source.request('clusters', {})).items) {
      const report = progressReporter(`Checking ${name}`, terminal.progress)
      const record = await withProgress(
        source,
        { cluster: name, task: 'verify' },
        (percent) => report(percent / 100),
        () => source.request('verify', { cluster: name, head: knownHead }),
      )
      // Recording continues during the check, so an earlier revision would not include all checked changes.
      const cluster = await chosenCluster(source, name)
      const verified = { cluster, record, etcd: await source.compareWithEtcd(name) }
      terminal.progress(null)
      found.push(verified)
      if (asJson) continue
      const lines = linesOf(verified, knownHead).map((line) => `${visibleText(line)}\n`)
      await terminal.write(lines.join(''))
    }
    const log = await verifyOperatorLog(source, knownHead)
    const heads = [...found.map(({ record }) => record.chain.holdsHead), log?.holdsHead]
    const isKnown = knownHead === undefined || heads.includes(true)
    if (asJson) await printJson({ clusters: found, changesByPeople: log })
    else if (found.length === 0) await terminal.write('The database is empty. No cluster has been recorded yet.\n')
    if (!asJson && log !== null) await terminal.write(logLines(log))
    if (!isKnown && !asJson) {
      const cause = found.some(({ record }) => record.chain.headMayBePruned)
        ? prunedHeadNote
        : 'The history up to that hash was rewritten or deleted.'
      await terminal.write(`BROKEN: no hash chain contains ${knownHead}. ${cause}\n`)
    }
    return isKnown && found.every(isIntact) && (log?.firstBad ?? null) === null ? 0 : 1
  },
)

type LogVerification = NonNullable<ResponseOf<'operatorLog'>['proof']>

/** Returns the verification result of the operator log, or null if the user may not read it. */
async function verifyOperatorLog(source: Source, head: string | undefined): Promise<LogVerification | null> {
  try {
    return (await source.request('operatorLog', { head, limit: 1 })).proof
  } catch (error) {
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return null
    throw error
  }
}

function logLines({ entries, head, firstBad }: LogVerification): string {
  if (firstBad !== null) return `changes by users: BROKEN at entry ${firstBad.seq}: ${visibleText(firstBad.reason)}\n`
  return entries === 0
    ? ''
    : `changes by users: ${entries} ${entries === 1 ? 'entry' : 'entries'}, intact, head ${head}\n`
}

function isIntact({ record, etcd }: Verified): boolean {
  return (
    record.firstBad === null &&
    (record.audit?.firstBad ?? null) === null &&
    (etcd === null || 'failure' in etcd || etcd.difference === null)
  )
}

function auditLine({ audit, checkedAuthors = 0 }: Verified['record']): string[] {
  if (audit === undefined) return []
  const { pages, firstBad } = audit
  if (firstBad !== null) return [`  audit log: BROKEN at page ${firstBad}`]
  return [`  audit log: ${pages} pages, intact, ${counted(checkedAuthors, 'author')} checked against it`]
}

/** Unlike `plural`, this never rounds the number. */
const counted = (count: number, noun: string) => `${count} ${noun}${count === 1 ? '' : 's'}`

function linesOf({ cluster, record, etcd }: Verified, knownHead: string | undefined): string[] {
  const { checkedChanges, checkedValues, chain, firstBad, purged, repairs = [] } = record
  const { name, epoch, storedRevision } = cluster
  const gaps = cluster.gaps.filter(isMissing)
  // The hash chain does not cover the kind of a gap, so no kind may hide one.
  const { allGaps = gaps.length } = record
  const otherGaps = allGaps > gaps.length ? ` (${allGaps} of all kinds)` : ''
  const gapLines = (label: string, all: typeof gaps) =>
    all.map(
      (gap) => `  ${label}: epoch ${gap.epoch}, revisions ${gap.fromRevision} to ${gap.toRevision}: ${gap.reason}`,
    )
  return [
    `${name}: ${counted(checkedChanges, 'change')} and ${counted(checkedValues, 'value')} checked, stored up to revision ` +
      `${storedRevision ?? 0} of epoch ${epoch}, ${counted(gaps.length, 'gap')}${otherGaps}`,
    ...(cluster.scope ? [`  scope: ${scopeText(cluster.scope)}`] : []),
    ...auditLine(record),
    ...(purged ? [`  purged: ${counted(purged.changes, 'change')}, most recently at ${purged.lastAt}`] : []),
    ...repairs.map((repair) => `  repaired at ${repair.at}: revisions ${repairedText(repair)}`),
    ...gapLines('gap', gaps),
    ...gapLines('minor gap', cluster.minorGaps ?? []),
    ...cluster.gaps
      .filter((gap) => !isMissing(gap))
      .flatMap((gap) => {
        const isScope = cluster.epochs.some((one) => one.epoch === gap.epoch && one.kind === 'scope-changed')
        return gapLines(isScope ? 'scope change' : 'return', [gap])
      }),
    ...(firstBad === null
      ? [
          `  intact: ${counted(chain.links, 'link')}, head ${chain.head}`,
          '  save the head hash to verify this history later (verify --head=...)',
        ]
      : [brokenLine(firstBad)]),
    ...(chain.holdsHead === true ? [`  contains ${knownHead}: the history up to that hash was not truncated`] : []),
    ...(firstBad === null && record.notChecked ? [`  not checked: ${record.notChecked}`] : []),
    ...(etcd === null ? [] : [etcdLine(etcd)]),
  ]
}

function brokenLine(bad: NonNullable<ResponseOf<'verify'>['firstBad']>): string {
  const { epoch, revision, toRevision, reason } = bad
  const where = toRevision === revision ? `revision ${revision}` : `revisions ${revision} to ${toRevision}`
  return `  BROKEN at ${where} of epoch ${epoch}${namedKey(bad)}: ${reason}`
}

function etcdLine(etcd: EtcdComparison): string {
  if ('failure' in etcd) return `  not compared with etcd: ${etcd.failure}`
  const { revision, keys, difference } = etcd
  if (difference === null) return `  matches etcd at revision ${revision}: ${counted(keys, 'key')}`
  return `  DIFFERS from etcd at revision ${revision}${namedKey(difference)}: ${difference.reason}`
}

function namedKey({ key, keyBase64 }: { readonly key?: string | undefined; readonly keyBase64?: string | undefined }) {
  if (key === undefined && keyBase64 === undefined) return ''
  return `, key "${printKeyName({ key, keyBase64 })}"`
}
