import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadChannels } from '../../lib/alerts/notify/channels/loadChannels'
import { createDeliver } from '../../lib/alerts/notify/deliver'
import { compilePolicy } from '../../lib/alerts/notify/network/addressRules'
import { systemResolve } from '../../lib/alerts/notify/network/checkedTarget'
import { startNotifier } from '../../lib/alerts/notify/startNotifier'
import { channelInput } from '../../lib/contract'
import { systemClock } from '../../lib/core/clock'
import { type AlertInput, openAlertStore, openNotifyStore, openReader, openWriter } from '../../lib/store'
import { quantile, report } from './measure'

/**
 * Measures the time from storing an alert to its receipt on a healthy channel. That channel runs alone, and then next
 * to channels that are down, hang, are slow or fail. The two cases alternate, so that machine noise affects both.
 */

const rounds = 3
const alertsPerRound = 150
const everyMs = 20

const servers: Server[] = []
const arrived = new Map<string, (atMs: number) => void>()
const healthy = await serve((body) => {
  for (const { id } of body.alerts ?? []) arrived.get(id)?.(performance.now())
  return { status: 200, afterMs: 0 }
})
const broken = [
  'http://127.0.0.1:9/',
  await serve(() => null),
  await serve(() => ({ status: 200, afterMs: 1_000 })),
  await serve(() => ({ status: 503, afterMs: 0 })),
]
const alone: number[] = []
const withFailing: number[] = []
for (let round = 0; round < rounds; round++) {
  alone.push(...(await measure([healthy])))
  withFailing.push(...(await measure([healthy, ...broken])))
}
for (const server of servers) {
  server.closeAllConnections()
  server.close()
}

const spread = (values: readonly number[]) =>
  `p50 ${quantile(values, 0.5).toFixed(1)}, p99 ${quantile(values, 0.99).toFixed(1)}`
const fast = report(
  'stored alert to receiver, p99',
  quantile(alone, 0.99),
  ' ms',
  { bound: 250, sense: 'at most' },
  `${alone.length} alerts, ms: ${spread(alone)}`,
)
const isolated = report(
  'median with four failing channels over the median without',
  quantile(withFailing, 0.5) / quantile(alone, 0.5),
  '×',
  { bound: 2, sense: 'at most' },
  `ms: ${spread(withFailing)}; each failing channel has queued messages`,
)
process.exitCode = fast && isolated ? 0 : 1

async function measure(urls: readonly string[]): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), 'etcdscope-bench-'))
  const databaseUrl = `file:${join(folder, 'record.db')}`
  const recordWriter = await openWriter({ databaseUrl, clock: systemClock })
  const cluster = await recordWriter.ensureCluster('bench', 'etcd', false)
  const store = await openAlertStore({ databaseUrl, clock: systemClock })
  const ownership = await store.acquireAlerts('bench', 3_600_000)
  if (ownership === null) throw new Error('the fresh lease was refused')
  const reader = await openReader({ databaseUrl })
  const writer = await openNotifyStore({ databaseUrl, clock: systemClock })
  const channels = urls.map((url, i) =>
    channelInput.parse({ name: `c${i}`, target: { kind: 'webhook', url }, groupIntervalMs: 0 }),
  )
  const check = compilePolicy({ allowPrivate: true, allow: [] })
  const notifier = startNotifier({
    reader,
    writer,
    loadChannels: () => loadChannels(reader, [new Uint8Array(32)], channels),
    deliver: createDeliver({ check, resolve: systemResolve, timeoutMs: 2_000, nowMs: Date.now, ca: null }),
    ownership: () => ownership,
    externalUrl: 'http://etcdscope.test',
    clock: systemClock,
    random: Math.random,
    newKey: randomUUID,
    log: (line) => console.error(line),
  })
  // The notifier's first cycle loads the channels, and is not measured.
  await systemClock.sleep(1_500)
  const deliveries: Promise<number>[] = []
  for (let i = 0; i < alertsPerRound; i++) {
    const id = `${urls.length}-${i}-${randomUUID()}`
    const fromMs = performance.now()
    deliveries.push(new Promise((resolve) => arrived.set(id, (atMs) => resolve(atMs - fromMs))))
    await store.writeEvaluation(ownership, {
      alerts: [alertOf(id, cluster)],
      steps: [{ alertId: id, kind: 'firing', atMs: Date.now(), value: 1, summary: id }],
      faults: null,
    })
    notifier.wake()
    await systemClock.sleep(everyMs)
  }
  const took = await Promise.all(deliveries)
  await notifier.stop()
  for (const part of [writer, reader, store, recordWriter]) await part.close()
  rmSync(folder, { recursive: true, force: true })
  return took
}

interface Body {
  readonly alerts?: readonly { readonly id: string }[]
}

/** Starts a receiver and returns its URL. If `respond` returns null, the receiver never responds. */
async function serve(respond: (body: Body) => { status: number; afterMs: number } | null): Promise<string> {
  const server = createServer(async (request, response) => {
    const reply = respond(JSON.parse(await textOf(request)))
    if (reply === null) return
    if (reply.afterMs > 0) await systemClock.sleep(reply.afterMs)
    response.writeHead(reply.status).end()
  })
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}

async function textOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of request) chunks.push(chunk)
  return Buffer.concat(chunks).toString('utf8')
}

function alertOf(id: string, cluster: AlertInput['cluster']): AlertInput {
  const nowMs = Date.now()
  return {
    id,
    fingerprint: id,
    ruleId: 'r',
    rule: 'bench',
    cluster,
    severity: 'warning',
    phase: 'firing',
    activeMs: nowMs,
    startsMs: nowMs,
    endsMs: null,
    evaluatedMs: nowMs,
    value: 1,
    peak: 1,
    threshold: 0,
    comparison: '>',
    unit: '',
    labels: { id },
    summary: id,
    annotations: {},
    runbookUrl: null,
    groupKey: id,
    supersededBy: null,
    leaderChangeTerm: null,
    state: null,
  }
}
