import { createAttributor } from '../audit/attribution/attributor'
import { recordedThrough } from '../audit/recordedThrough'
import { rejectionOf, requestOf } from '../audit/requestOf'
import { sourceClusterOf } from '../audit/unwrap'
import { AppError } from '../core/errors'
import type { Log } from '../core/log'
import { SkippedRecords } from '../core/parse/skippedRecords'
import type { AuditRequest, AuditStore, StoreReader } from '../store'
import { readAuditBatches } from './auditFile'
import { auditSteps } from './auditSteps'
import { badFile } from './badFile'

/** Imports a saved audit log. For an archived cluster, it also attributes the recorded changes to the requests. */

export interface AuditImportOptions {
  readonly file: string
  readonly cluster: string
  /** Selects one cluster of a cloud export that contains several. */
  readonly sourceCluster?: string | undefined
  /** Sees each request of the file, including duplicates. */
  readonly onRequest?: (request: AuditRequest) => void
  readonly store: AuditStore
  readonly reader: StoreReader
  readonly log: Log
  readonly signal: AbortSignal
}

export interface AuditImportResult {
  readonly stored: number
  readonly doubles: number
  /** One sentence for each reason why records were not imported. */
  readonly skipped: readonly string[]
  /** True if the import matched requests to changes. If false, the collector matches them once it has caught up. */
  readonly isJoined: boolean
}

const progressEveryMs = 2_000
/** Batches are large, because a few full storage pages are smaller and faster than many partly filled ones. */
const batchSize = 10_000

export async function importAudit(options: AuditImportOptions): Promise<AuditImportResult> {
  const { file, store, reader, log, signal } = options
  const row = await reader.cluster(options.cluster)
  if (row === null) {
    throw new AppError(
      'NOT_FOUND',
      `Cluster ${JSON.stringify(options.cluster)} was not found in the database. ${auditSteps}`,
      {
        subject: 'cluster',
      },
    )
  }
  const source = await chooseSource(options)
  const result = { stored: 0, doubles: 0 }
  const skipped = new SkippedRecords()
  let lastLoggedMs = Date.now()
  let batch: AuditRequest[] = []
  const flush = async () => {
    const { stored, doubles } = await store.append(row, batch, 'imported')
    batch = []
    result.stored += stored
    result.doubles += doubles
  }
  for await (const events of readAuditBatches(file, signal, skipped)) {
    for (const event of events) {
      const reason = source === '' || sourceClusterOf(event) === source ? rejectionOf(event) : 'of other clusters'
      if (reason !== null) skipped.add('event', reason)
      const request = reason === null ? requestOf(event) : null
      if (request === null) continue
      batch.push(request)
      options.onRequest?.(request)
    }
    if (batch.length < batchSize) continue
    await flush()
    if (Date.now() - lastLoggedMs < progressEveryMs) continue
    lastLoggedMs = Date.now()
    log(`${result.stored + result.doubles} requests read`)
  }
  if (result.stored + result.doubles + batch.length === 0)
    throw badFile(skipped.after(`${file} contains no audit event that can be imported.`))
  await flush()
  const recordedMs = recordedThrough(row)
  const isJoined = recordedMs === Number.POSITIVE_INFINITY
  if (isJoined) await createAttributor({ reader, store, cluster: row, signal }).run()
  return { ...result, skipped: skipped.sentences(), isJoined }
}

const shortNameOf = (id: string) => id.slice(id.lastIndexOf('/') + 1)

/** Picks the cluster to import from a cloud export, before anything is stored. Returns '' if the log names none. */
async function chooseSource({ file, sourceCluster, signal }: AuditImportOptions): Promise<string> {
  const found = new Set<string>()
  for await (const events of readAuditBatches(file, signal)) {
    for (const event of events) found.add(sourceClusterOf(event))
    if (found.has('')) break
  }
  // Accept an Azure cluster's name as well as its resource ID. A name is ambiguous if two resource groups use it.
  const named = (wanted: string) =>
    [...found].filter((id) => [id, shortNameOf(id)].some((name) => name.toLowerCase() === wanted.toLowerCase()))
  const [only, second] = sourceCluster === undefined ? found : named(sourceCluster)
  if (only !== undefined && second === undefined) return only
  const names = [...found]
    .filter((id) => id !== '')
    .map((id) => (named(shortNameOf(id)).length === 1 ? shortNameOf(id) : id))
    .sort()
  const message =
    names.length === 0
      ? `${file} does not name any clusters. Remove --source-cluster.`
      : `${file} contains events from these clusters: ${names.join(', ')}. Choose one with --source-cluster.`
  throw new AppError('BAD_SETTING', `${message} Nothing was imported.`, { subject: 'source-cluster' })
}
