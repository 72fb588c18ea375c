import { once } from 'node:events'
import { demoMessage } from '../config/clusters/demoCluster'
import { logFormat } from '../config/server/logFormat'
import type { DemoStep } from '../contract'
import { systemClock } from '../core/clock'
import { AppError, errorMessage } from '../core/errors'
import { logLine as log, openLog } from '../core/log'
import { reduceV8BackgroundWork } from '../core/system/v8Flags'
import { runningDemo, startDemo } from './startDemo'

/**
 * The demo process, bundled to `dist/demo.js`. It reads ETCDSCOPE_DEMO_DIR and the optional ETCDSCOPE_DEMO_SEED. Over
 * IPC, it receives a `demoMessage` and reports its endpoints. It stops its members and exits when its parent exits.
 */
const abort = new AbortController()
for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {})
process.on('SIGTERM', () => abort.abort())
process.on('disconnect', () => abort.abort())
process.stdout.on('error', () => {})

// Connect to the members directly. Otherwise, grpc-js would use the proxy in https_proxy or http_proxy.
process.env.no_grpc_proxy = '127.0.0.1'

reduceV8BackgroundWork()
openLog('demo', logFormat(process.env))
const report = (message: object) => {
  if (process.connected) process.send?.(message, () => {})
}

async function main(): Promise<void> {
  const folder = process.env.ETCDSCOPE_DEMO_DIR
  if (folder === undefined)
    throw new AppError('BAD_SETTING', 'ETCDSCOPE_DEMO_DIR is not set. Set it to the demo data directory.')
  const [message] = process.connected ? await once(process, 'message', { signal: abort.signal }) : [{}]
  const hasTakenOver = await waitForOtherDemo(folder)
  if (abort.signal.aborted) return
  const requestedSeed = Number(process.env.ETCDSCOPE_DEMO_SEED ?? '')
  const seed =
    Number.isInteger(requestedSeed) && requestedSeed > 0 ? requestedSeed : Math.floor(Math.random() * 1_000_000) + 1
  // Generate no history after taking over another demo's cluster, because a collector is already recording it.
  const history = hasTakenOver ? undefined : demoMessage.parse(message).history
  const onStep = (step: DemoStep) => report({ type: 'progress', step })
  const demo = await startDemo({ folder, seed, history, onStep, signal: abort.signal, log, env: process.env })
  const etcd = demo.isSimulated ? 'a simulated etcd' : 'a real etcd cluster'
  log(`  demo      ${etcd} of three members with a sample shop workload (seed ${seed})`)
  report({ type: 'ready', endpoints: demo.endpoints })
  await new Promise<void>((resolve) => {
    if (abort.signal.aborted) resolve()
    else abort.signal.addEventListener('abort', () => resolve(), { once: true })
  })
  await demo.stop()
}

/** If another demo runs in this folder, reports its endpoints and waits until it exits. Returns true if it waited. */
async function waitForOtherDemo(folder: string): Promise<boolean> {
  let hasReported = false
  for (;;) {
    const other = await runningDemo(folder)
    if (other === null || abort.signal.aborted) return hasReported
    if (!hasReported) {
      log(`  demo      already running in process ${other.pid}; using that cluster`)
      report({ type: 'ready', endpoints: other.endpoints })
      hasReported = true
    }
    await systemClock.sleep(1000, abort.signal)
  }
}

main().then(
  () => process.exit(0),
  (error: unknown) => {
    if (!abort.signal.aborted) report({ type: 'failed', message: errorMessage(error), permanent: isPermanent(error) })
    if (!(error instanceof AppError) && !abort.signal.aborted) console.error(error)
    setImmediate(() => process.exit(1))
  },
)

function isPermanent(error: unknown): boolean {
  return error instanceof AppError && (error.code === 'UNSUPPORTED' || error.code === 'BAD_SETTING')
}
