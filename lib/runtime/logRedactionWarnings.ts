import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import { snapshotOf } from '../query/common/recordedSnapshot'
import { redactionOf } from '../query/redaction/redaction'
import type { ClusterRow, StoreReader } from '../store'

/** How often to check whether the collector has caught up. */
const pollIntervalMs = 1_000

interface Options {
  readonly reader: StoreReader
  readonly clusters: readonly ClusterSettings[]
  readonly clock: Clock
  readonly log: (line: string) => void
}

/**
 * Once the collector has caught up, logs redaction rules that match nothing or were added after matching data was
 * stored. Otherwise, a mistyped rule would go unnoticed. Returns a function that stops the check.
 */
export function logRedactionWarnings({ reader, clusters, clock, log }: Options): () => Promise<void> {
  const clustersWithRules = clusters.filter(({ redact }) => (redact?.rules.length ?? 0) > 0)
  if (clustersWithRules.length === 0) return async () => undefined
  const abort = new AbortController()
  const finished = Promise.all(
    clustersWithRules.map((cluster) => logClusterWarnings(cluster, reader, { clock, log, signal: abort.signal })),
  ).catch((error: unknown) => {
    // The failure is not fatal, because the UI shows the same check.
    if (!abort.signal.aborted) log(`  note      the redaction rules could not be checked: ${errorMessage(error)}`)
  })
  return async () => {
    abort.abort()
    await finished
  }
}

async function logClusterWarnings(
  cluster: ClusterSettings,
  reader: StoreReader,
  { clock, log, signal }: Pick<Options, 'clock' | 'log'> & { readonly signal: AbortSignal },
): Promise<void> {
  const row = await waitUntilLive(cluster.name, reader, clock, signal)
  if (row === null) return
  const scope = { reader, nowMs: clock.nowMs(), version: '', signal, redacted: { [cluster.name]: cluster } }
  const { rules } = await redactionOf(scope, row)
  for (const { typed, remark, inClear } of rules) {
    const rule = `  note      ${cluster.name}, redaction rule ${JSON.stringify(typed)}.`
    if (remark !== null) log(`${rule} ${remark}`)
    if (inClear > 0)
      log(
        `${rule} Versions stored in clear text before the rule was added: ${inClear}. They are hidden, and etcdscope purge removes them.`,
      )
  }
}

/** Returns the cluster when its collector has caught up, or null if the signal aborts first. */
async function waitUntilLive(name: string, reader: StoreReader, clock: Clock, signal: AbortSignal) {
  while (!signal.aborted) {
    const row: ClusterRow | null = await reader.cluster(name)
    const snapshot = row === null ? null : snapshotOf(row, clock.nowMs())
    if (snapshot?.fresh && snapshot.document.state === 'live') return row
    await clock.sleep(pollIntervalMs, signal)
  }
  return null
}
