import { join } from 'node:path'
import { retryPlugins } from '../apiserver/pluginCredentials'
import { followPrometheus } from '../archive/prometheus/followPrometheus'
import { startCollector } from '../collector'
import { ingestMethods } from '../collector/ingest/ingestMethods'
import { demoCluster } from '../config/clusters/demoCluster'
import { logFormat } from '../config/server/logFormat'
import { logLine as log, openLog } from '../core/log'
import { createSteadyClock, shareAcceptedTime } from '../core/time/steadyClock'
import { checkOfKey } from '../kubernetes/redact/fingerprintKey'
import { onCommit, openCollectorStores, withSeriesIds } from '../store'
import { sealKeyId } from '../store/value/seal'
import { withAddressMasking } from './addressMasking'
import { runChild } from './childEntry'
import { receiveSettings } from './childSettings'
import { onSignInRequest } from './connect/signInRequests'
import { loadFingerprintKey, loadSecretKeys } from './dataFolder'
import { startTracing } from './startTracing'
import { tuneV8 } from './tuneV8'

const newKeyWarning =
  'The fingerprint key differs from the one that this database last used, so redacted values from before and after ' +
  'cannot be compared. Give every collector the same ETCDSCOPE_FINGERPRINT_KEY, or the same fingerprint.key.'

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
  const [secretKey] = loadSecretKeys(settings)
  // Recording notes the key again, and reports a database that is not writable.
  const noted = await writer.noteFingerprintKey(checkOfKey(fingerprintKey)).catch(() => null)
  await writer.noteSealKey(sealKeyId(secretKey)).catch(() => {})
  if (noted?.isNew) log(newKeyWarning, 'warn')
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
    secretKey,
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
