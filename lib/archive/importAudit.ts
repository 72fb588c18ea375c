import { joinPages } from '../audit/joinPages'
import { recordedThrough } from '../audit/recordedThrough'
import { ScopeError } from '../core/errors'
import type { Log } from '../core/log'
import type { AuditRequest, AuditStore, RecordReader } from '../store'
import { auditRuns } from './auditFile'

/** Takes a saved audit log into the record of a cluster, and joins it to the changes of an archived one. */

export interface AuditImportOptions {
  readonly file: string
  readonly cluster: string
  readonly store: AuditStore
  readonly reader: RecordReader
  readonly log: Log
  readonly signal: AbortSignal
}

export interface AuditImportResult {
  readonly stored: number
  readonly doubles: number
  readonly leftOut: number
  /** False: the collector joins them, once the record is as far. */
  readonly isJoined: boolean
}

const progressEveryMs = 2_000
/** Whole pages of the store, which are smaller and quicker than many small ones. */
const requestsAtOnce = 10_000

export async function importAudit(options: AuditImportOptions): Promise<AuditImportResult> {
  const { file, store, reader, log, signal } = options
  const row = await reader.cluster(options.cluster)
  if (row === null) {
    throw new ScopeError('NOT_FOUND', `Cluster ${JSON.stringify(options.cluster)} was not found in the database.`, {
      subject: 'cluster',
    })
  }
  const result = { stored: 0, doubles: 0, leftOut: 0 }
  let toldMs = Date.now()
  let waiting: AuditRequest[] = []
  const flush = async () => {
    const { stored, doubles } = await store.append(row, waiting)
    waiting = []
    result.stored += stored
    result.doubles += doubles
  }
  for await (const { requests, leftOut } of auditRuns(file, signal)) {
    waiting.push(...requests)
    result.leftOut = leftOut
    if (waiting.length < requestsAtOnce) continue
    await flush()
    if (Date.now() - toldMs < progressEveryMs) continue
    toldMs = Date.now()
    log(`${result.stored + result.doubles} requests read`)
  }
  await flush()
  const recordedMs = recordedThrough(row)
  const isJoined = recordedMs === Number.POSITIVE_INFINITY
  if (isJoined) await joinPages({ reader, store, cluster: row, recordedMs, signal })
  return { ...result, isJoined }
}
