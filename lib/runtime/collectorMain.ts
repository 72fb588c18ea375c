import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { retryPlugins } from '../apiserver/pluginCredentials'
import { followPrometheus } from '../archive/prometheus/followPrometheus'
import { startCollector } from '../collector'
import { ingestMethods } from '../collector/ingest/ingestMethods'
import { demoCluster } from '../config/clusters/demoCluster'
import { logFormat } from '../config/server/logFormat'
import { AppError } from '../core/errors'
import { logLine as log, openLog } from '../core/log'
import { createSteadyClock, shareAcceptedTime } from '../core/time/steadyClock'
import { onCommit, openCollectorStores, type StoreWriter, withSeriesIds } from '../store'
import { withAddressMasking } from './addressMasking'
import { runChild } from './childEntry'
import { receiveSettings } from './childSettings'
import { onSignInRequest } from './connect/signInRequests'
import { loadFingerprintKey } from './dataFolder'
import { startTracing } from './startTracing'
import { tuneV8 } from './tuneV8'

/** The collector process's entry point. It keeps decoding, compression and writes off the web server's event loop. */
runChild(async (child) => {
  openLog('collector', logFormat(process.env))
  tuneV8()
  const received = await receiveSettings(child)
  if (received === null) return
  const { settings } = received
  onCommit((topics) => child.report({ type: 'commit', topics }))
  const endTracing = await startTracing('collector', process.env)

  const logJump = (byMs: number) => {
    const seconds = Math.round(byMs / 1000)
    log(
      `The system clock jumped by ${seconds} s. The new time is accepted after two minutes, or when an API server confirms it.`,
    )
  }
  const clock = createSteadyClock(undefined, logJump, (nowMs) => {
    shareAcceptedTime(nowMs)
    child.report({ type: 'clock', nowMs })
  })
  const { writer, reader, ...stores } = await openCollectorStores(settings.databaseUrl)
  const fingerprintKey = loadFingerprintKey(settings)
  await checkFingerprintKey(writer, fingerprintKey)
  const ingest = await stores.open(ingestMethods)
  // The steps above run while the demo generates its history.
  const demoEndpoints = settings.demo ? await received.demoEndpoints() : null
  const clusters =
    demoEndpoints === null ? settings.clusters : [demoCluster(demoEndpoints, join(settings.dataDir, 'demo'))]
  if (child.signal.aborted) return stores.close().then(endTracing)
  onSignInRequest(settings.dataDir, retryPlugins)
  const collector = startCollector({
    audit: (watched) => ({ store: withAddressMasking(watched, stores.audit), reader }),
    startPrometheus: (context) => followPrometheus(reader, context),
    managesLifecycle: true,
    clusters,
    writer: withSeriesIds(writer),
    reader,
    ingest,
    fingerprintKey,
    clock,
    log,
  })
  // The demo is not among the configured clusters, and its endpoints can arrive twice.
  await received.follow((next) => {
    if (demoEndpoints === null) collector.configure(next.clusters)
  })
  await collector.stop()
  await stores.close()
  await endTracing()
})

/**
 * Rejects if `key` differs from the key of the stored fingerprints.
 * With a different key, every Secret would appear changed after this collector takes over a cluster.
 */
async function checkFingerprintKey(writer: StoreWriter, key: Buffer): Promise<void> {
  const check = createHash('sha256').update('check').update(key).digest().readUIntBE(0, 6)
  if (await writer.matchesFingerprintKey(check)) return
  throw new AppError(
    'BAD_SETTING',
    'The Secret fingerprints in this database were created with a different key. Give every collector the ' +
      'same ETCDSCOPE_FINGERPRINT_KEY, or copy fingerprint.key from the first collector.',
    { subject: 'ETCDSCOPE_FINGERPRINT_KEY' },
  )
}
