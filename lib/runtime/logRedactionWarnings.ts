import type { ClusterSettings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import { nextTick } from '../core/time/scheduler'
import { snapshotOf } from '../history/common/recordedSnapshot'
import { redactionOf } from '../query/record/redaction'
import { sealPathCheck } from '../redaction/sealOpener'
import type { StoreReader } from '../store'
import type { Configuration } from './configuration'

const pollIntervalMs = 1_000

interface Options {
  readonly reader: StoreReader
  readonly configuration: Configuration
  readonly secretKeys: readonly Uint8Array[]
  readonly clock: Clock
  readonly log: (line: string) => void
}

/**
 * Logs the redaction rules that match nothing, so that a mistyped rule is noticed. Also logs the rules that were added
 * after matching data was stored. A cluster is checked once its collector has caught up, and again when a reload
 * changes its settings. Returns a function that stops the checks.
 */
export function logRedactionWarnings(options: Options): () => Promise<void> {
  const { configuration, log } = options
  const stop = new AbortController()
  function check(cluster: ClusterSettings): void {
    if ((cluster.redact?.rules.length ?? 0) === 0) return
    logClusterWarnings(cluster, options, stop.signal).catch((error: unknown) => {
      // The failure is not fatal, because the UI shows the same check.
      if (!stop.signal.aborted) log(`  note      the redaction rules could not be checked: ${errorMessage(error)}`)
    })
  }
  configuration.settings.clusters.forEach(check)
  configuration.onReload((next, before) => next.clusters.filter((one) => !before.clusters.includes(one)).forEach(check))
  return async () => stop.abort()
}

async function logClusterWarnings(cluster: ClusterSettings, options: Options, signal: AbortSignal): Promise<void> {
  const { reader, clock, log } = options
  const row = await waitUntilLive(cluster, options, signal)
  if (row === null) return
  const scope = { reader, nowMs: clock.nowMs(), version: '', signal, redacted: { [cluster.name]: cluster } }
  const { rules } = await redactionOf({ ...scope, sealHasPath: sealPathCheck(reader, options.secretKeys) }, row)
  for (const { typed, remark, inClear, more } of rules) {
    const rule = `  note      ${cluster.name}, redaction rule ${JSON.stringify(typed)}.`
    if (remark !== null) log(`${rule} ${remark}`)
    if (inClear > 0)
      log(
        `${rule} Versions stored before the rule was added: ${more ? 'at least ' : ''}${inClear}. They are hidden, and etcdscope purge removes them.`,
      )
  }
}

/** Returns the cluster when its collector has caught up, or null if it is reconfigured or the signal aborts first. */
async function waitUntilLive(cluster: ClusterSettings, { reader, clock, configuration }: Options, signal: AbortSignal) {
  while (!signal.aborted && configuration.settings.clusters.includes(cluster)) {
    const row = await reader.cluster(cluster.name)
    const snapshot = row === null ? null : snapshotOf(row, clock.nowMs())
    if (snapshot?.fresh && snapshot.document.state === 'live') return row
    await nextTick(clock, pollIntervalMs, signal)
  }
  return null
}
