import type { Settings } from '../config/settings'
import { systemClock } from '../core/clock'
import { defaultsInUse } from '../core/cluster/redactionRule'
import { AppError } from '../core/errors'
import { groupBy } from '../core/groupBy'
import { accountName } from '../core/system/accountName'
import { byteText } from '../core/text/byteText'
import { progressReporter } from '../format/progressLine'
import { mapInBatches } from '../history/common/mapInBatches'
import { withoutCredentials } from '../kubernetes/redact/credentials'
import { keyForDatabase } from '../kubernetes/redact/fingerprintKey'
import { rescrub, withoutQuoted } from '../logs/parse/scrub'
import { redactionOf } from '../query/record/redaction'
import { createMasker, type Masker } from '../redaction/masker'
import { redactionForReading } from '../redaction/recordedRedaction'
import {
  type ChangeRow,
  type ClusterRef,
  openPurger,
  openReader,
  type Purger,
  type StoreReader,
  upgradeDatabase,
} from '../store'
import type { EarlierText } from '../store/interfaces/alerts'
import type { DefaultsInUse } from '../store/interfaces/purge'
import { idOfName } from '../store/interfaces/redaction'
import { createSealPurge } from './purgeSeal'

export interface PurgeRequest {
  readonly settings: Pick<Settings, 'databaseUrl' | 'clusters'>
  readonly fingerprintKey: Uint8Array
  /** A purge edits seals, and seals the credentials that an earlier release has stored. */
  readonly secretKeys: readonly Uint8Array[]
  /** If undefined, all clusters are purged. */
  readonly cluster?: string | undefined
  readonly apply: boolean
  /** Also remove the details of texts whose source was not found. */
  readonly purgesUnchecked?: boolean
  readonly signal: AbortSignal
  readonly onProgress?: (text: string) => void
  /** Called once for each affected key. */
  readonly onKey?: (key: PurgedKey) => void
}

export interface PurgedKey {
  readonly cluster: string
  readonly key: Uint8Array
}

export interface PurgedResource {
  readonly cluster: string
  readonly resource: string | null
  readonly keys: number
  readonly changes: number
  readonly example: Uint8Array
}

/** The rules that were applied to a cluster. An empty result proves nothing if they are missing or mistyped. */
export interface AppliedRules {
  readonly cluster: string
  readonly isConfigured: boolean
  /** Default rules and profiles are not counted. */
  readonly count: number
  readonly warnings: readonly { readonly rule: string; readonly text: string }[]
}

/** The texts that a purge keeps although they can quote a redacted value. */
export interface UncheckedTexts {
  readonly cluster: string
  /** The alert rule for which an earlier release wrote them, or null for the summaries of changes. */
  readonly rule: string | null
  readonly count: number
}

export interface PurgeResult {
  readonly rules: readonly AppliedRules[]
  readonly resources: readonly PurgedResource[]
  /** The number of affected texts in log lines, incidents, notes, leader changes, status messages and alerts. */
  readonly logTexts: number
  readonly unchecked: readonly UncheckedTexts[]
  /** The number of object names that a profile took from a redacted field. */
  readonly names: number
  /** How many objects keep such a name, because it is still being written. */
  readonly keptNames: number
  /** True if a dry run found values of expired changes. They have no key, so the rules cannot check them. */
  readonly hasExpiredValues: boolean
  readonly engine: StoreReader['engine']
  /** True if the old values were erased. False without `apply`, or if old pages remain in SQLite's write-ahead log. */
  readonly isErased: boolean
}

/** Applies the current redaction rules to stored history. It skips purged changes, so it is safe to repeat. */
export async function purgeHistory(request: PurgeRequest): Promise<PurgeResult> {
  const { settings, apply, signal, onProgress } = request
  const database = { databaseUrl: settings.databaseUrl, clock: systemClock }
  await upgradeDatabase({ ...database, log: onProgress })
  const reader = await openReader({ ...database, waitMs: 0 })
  const purger = await openPurger(database).catch((error) => reader.close().then(() => Promise.reject(error)))
  try {
    const clusters = (await reader.clusters()).filter(({ name }) => (request.cluster ?? name) === name)
    if (request.cluster !== undefined && clusters.length === 0) {
      throw new AppError('NOT_FOUND', `Cluster ${JSON.stringify(request.cluster)} was not found.`)
    }
    const fingerprintKey = keyForDatabase(request.fingerprintKey, await reader.firstFingerprintKey())
    const resources: PurgedResource[] = []
    let keptNames = 0
    const rules: AppliedRules[] = []
    const unchecked: UncheckedTexts[] = []
    let logTexts = 0
    let names = 0
    let hasExpiredValues = false
    for (const cluster of clusters) {
      const redaction = await redactionForReading(reader, settings.clusters, cluster.name)
      // Another cluster's rules are not expected to match, so only a configured cluster gets warnings.
      const configured = settings.clusters.find(({ name }) => name === cluster.name)
      const redacted = configured && { [cluster.name]: configured }
      const scope = { reader, nowMs: systemClock.nowMs(), version: '', signal, ...(redacted && { redacted }) }
      const checked = await redactionOf(scope, cluster)
      rules.push({
        cluster: cluster.name,
        isConfigured: configured !== undefined,
        count: redaction.redact?.rules.length ?? 0,
        warnings: checked.rules.flatMap(({ typed, remark }) => (remark === null ? [] : { rule: typed, text: remark })),
      })
      const masker = createMasker(reader, cluster, redaction, fingerprintKey, await reader.sealingSinceMs(cluster))
      const messagePurge = { messages: masker, apply, signal, by: `${accountName()} (command line)` }
      const renames = await renamesOf(masker, signal)
      // These come first, because the original changes show what they can quote.
      const hidden = await hiddenEarlierTexts(reader, cluster, masker, signal)
      if (request.purgesUnchecked) {
        const ids = hidden.map(({ id }) => id)
        if (apply && ids.length > 0) await purger.purgeEarlierTexts(cluster, ids, messagePurge.by)
        logTexts += ids.length
      } else {
        for (const [rule, texts] of groupBy(hidden, (text) => text.rule))
          unchecked.push({ cluster: cluster.name, rule, count: texts.length })
      }
      logTexts += await purger.purgeMessages(cluster, messagePurge)
      const changes = await purgeCluster(purger, cluster, masker, {
        ...request,
        renames,
        inUse: defaultsInUse(redaction.redact),
        withSeal: await createSealPurge(reader, cluster, masker, request),
      })
      resources.push(...changes.resources)
      const keptCount = apply && renames.size > 0 ? (await renamesOf(masker, signal)).size : 0
      keptNames += keptCount
      names += Math.max(0, renames.size - keptCount)
      if (changes.uncheckedCount > 0)
        unchecked.push({ cluster: cluster.name, rule: null, count: changes.uncheckedCount })
      // Until its source was purged, a running deriver could store a message again.
      if (apply) logTexts += await purger.purgeMessages(cluster, messagePurge)
      hasExpiredValues ||= !apply && (await purger.hasUnsweptValues(cluster))
      logTexts += await purger.purgeLog(cluster, {
        scrubNote: withoutCredentials,
        scrub: rescrub,
        scrubUnknown: (text) => rescrub(withoutQuoted(text)),
        apply,
        signal,
        by: `${accountName()} (command line)`,
      })
    }
    if (apply) onProgress?.('Erasing the old values …')
    return {
      rules,
      resources,
      logTexts,
      unchecked,
      names,
      keptNames,
      hasExpiredValues,
      engine: reader.engine,
      isErased: apply && (await purger.erase(signal)),
    }
  } finally {
    await purger.close()
    await reader.close()
  }
}

async function hiddenEarlierTexts(reader: StoreReader, cluster: ClusterRef, masker: Masker, signal: AbortSignal) {
  const hidden: Pick<EarlierText, 'id' | 'rule'>[] = []
  for (let afterId: number | undefined = 0; afterId !== undefined; signal.throwIfAborted()) {
    const texts: EarlierText[] = await reader.earlierTexts(cluster, { afterId, limit: 500 })
    const isHidden = await mapInBatches(texts, masker.hidesEarlierText)
    hidden.push(...texts.flatMap(({ id, rule }, at) => (isHidden[at] ? { id, rule } : [])))
    afterId = texts.at(-1)?.id
  }
  return hidden
}

/** Counts changes and their keys by resource. */
function createTally(cluster: string) {
  const found = new Map<string | null, { keys: Set<string>; changes: number; example: Uint8Array }>()
  return {
    /** Returns true for the first change of a key. */
    add({ resource, key }: Pick<ChangeRow, 'resource' | 'key'>): boolean {
      const entry = found.get(resource) ?? { keys: new Set(), changes: 0, example: key }
      const keysBefore = entry.keys.size
      entry.keys.add(byteText(key))
      entry.changes++
      found.set(resource, entry)
      return entry.keys.size > keysBefore
    },
    resources: (): PurgedResource[] =>
      [...found].map(([resource, entry]) => ({ ...entry, cluster, resource, keys: entry.keys.size })),
  }
}

/** A name is stored once for many changes, so all of them must get the same decision. */
async function renamesOf(masker: Masker, signal: AbortSignal): Promise<Map<string, string>> {
  const renames = new Map<string, string>()
  for (const object of await masker.namesFromValues()) {
    signal.throwIfAborted()
    const name = await masker.renameOf(object)
    if (name !== null) renames.set(idOfName(object), name)
  }
  return renames
}

async function purgeCluster(
  purger: Purger,
  cluster: ClusterRef,
  masker: Masker,
  request: PurgeRequest & {
    readonly renames: ReadonlyMap<string, string>
    readonly inUse: DefaultsInUse
    withSeal: Awaited<ReturnType<typeof createSealPurge>>
  },
) {
  const { apply, signal, onProgress, onKey, purgesUnchecked, renames, withSeal } = request
  const purged = createTally(cluster.name)
  const report = progressReporter(`Checking ${cluster.name}`, (line) => onProgress?.(line))
  let uncheckedCount = 0
  await purger.purge(cluster, {
    apply,
    signal,
    renames,
    by: `${accountName()} (command line)`,
    // A name is stored once for all changes of its key, so those must be read too.
    mayMatch: renames.size > 0 ? undefined : masker.mayMatch,
    appliedDefaults: () => (uncheckedCount === 0 ? request.inUse : { defaults: false, credentials: false }),
    onProgress: report,
    async replace(change) {
      const masked = await masker.mask(change)
      const unchecked = purgesUnchecked ? undefined : masked?.unchecked
      if (unchecked) uncheckedCount++
      const replacement = await withSeal(change, unchecked ? unchecked.kept : (masked?.fields ?? null))
      if (replacement === null && !(renames.size > 0 && renames.has(idOfName(change)))) return null
      if (purged.add(change)) onKey?.({ cluster: cluster.name, key: change.key })
      return replacement
    },
  })
  return { resources: purged.resources(), uncheckedCount }
}
