import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createDescriber, createRedactor } from '../../lib/applications'
import { describeEvents } from '../../lib/collector/recording/describeEvents'
import { systemClock } from '../../lib/core/clock'
import { redactionDefaultNames } from '../../lib/core/cluster/redactionRule'
import { openWriter } from '../../lib/store'
import { protobufOf } from '../support/generators/plantedCredentials'
import { bytesOf, seededRandom } from '../support/generators/seededRandom'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { report } from './measure'

/**
 * Measures the CPU time that the default redaction rules add to describing and storing the Kubernetes fixture. The
 * rules are timed separately, because the total time varies between runs by more than the rules cost. It then
 * measures the rules on values that resemble credentials.
 */

const rounds = 7
const options = { prefixes: [], fingerprintKey: Buffer.alloc(32, 7) }
const withoutDefaults = { rules: [], credentialConfigMaps: false, disabledDefaults: redactionDefaultNames }
const events = readRecordedHistory().map((event) => ({ ...event, type: event.op }))

async function medianCpu(run: () => unknown): Promise<number> {
  const times: number[] = []
  for (let round = 0; round < rounds; round++) {
    const start = process.cpuUsage()
    await run()
    const { user, system } = process.cpuUsage(start)
    times.push((user + system) / events.length)
  }
  return times.sort((a, b) => a - b)[rounds >> 1] ?? Number.NaN
}

function redactAll(redact?: typeof withoutDefaults): void {
  const redactor = createRedactor({ ...options, redact })
  for (const { key, value } of events) redactor.redact(redactor.subjectOf(key, value), value)
}

async function ingest(): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-redaction-'))
  const writer = await openWriter({ databaseUrl: `file:${path.join(folder, 'etcdscope.db')}`, clock: systemClock })
  const cluster = await writer.ensureCluster('prod', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'bench', 3_600_000, Date.now())
  const context = { describer: createDescriber({ ...options, redact: withoutDefaults }), writer, cluster, epoch: 1 }
  for (let from = 0, to = 0; from < events.length; from = to) {
    for (to = from + 500; to < events.length && events[to].modRevision === events[to - 1].modRevision; ) to++
    const timing = { receivedAtMs: Date.now(), lastAtMs: null, catchingUp: false }
    const changes = await describeEvents(events.slice(from, to), timing, context)
    await writer.append({ cluster, epoch: 1, ownership, changes, through: changes.at(-1).revision })
  }
  await writer.close()
  rmSync(folder, { recursive: true })
}

const added = (await medianCpu(() => redactAll())) - (await medianCpu(() => redactAll(withoutDefaults)))
const total = await medianCpu(ingest)
const detail = `${added.toFixed(1)} µs per change, over ${total.toFixed(0)} µs without them`
const met = [report('default rules', (100 * added) / total, '%', { bound: 5, sense: 'at most' }, detail)]

const random = seededRandom(1)
const base64 = (bytes: number) => bytesOf(random, bytes).toString('base64')
const certificate = () =>
  `-----BEGIN CERTIFICATE-----\n${base64(900).replace(/.{64}/g, '$&\n')}\n-----END CERTIFICATE-----\n`
const bundle = (bytes: number) => Array.from({ length: Math.ceil(bytes / 1_300) }, certificate).join('')
const routes = (bytes: number) =>
  JSON.stringify(
    Array.from({ length: bytes / 200 }, (_, id) => ({
      id,
      url: `https://shop.example/orders/${id}?page=2`,
      integrity: `sha512-${base64(64)}`,
      description: 'Lists the orders of a customer.',
    })),
  )

/** Values that pass, or almost pass, the cheap checks that precede the patterns. Each is about `bytes` long. */
const samples: Record<string, (bytes: number) => string | Buffer> = {
  certificates: bundle,
  'certificates in base64': (bytes) => JSON.stringify({ caBundle: btoa(bundle(0.75 * bytes)) }),
  base64: (bytes) => base64(0.75 * bytes),
  hexadecimal: (bytes) => bytesOf(random, bytes / 2).toString('hex'),
  JSON: routes,
  ConfigMap: (bytes) =>
    protobufOf('v1', 'ConfigMap', 'k8s.io.api.core.v1.ConfigMap', {
      metadata: { name: 'x', namespace: 'shop' },
      data: { 'ca.crt': bundle(bytes / 2), 'routes.json': routes(bytes / 2) },
    }),
}

/** Returns the CPU milliseconds per MB. If redaction takes linear time, the result does not grow with value size. */
async function msPerMegabyte(sample: string | Buffer): Promise<number> {
  const [key, value] = [Buffer.from('/registry/configmaps/shop/x'), Buffer.from(sample)]
  const redactor = createRedactor(options)
  const repeats = Math.ceil(2e6 / value.length)
  const microsPerEvent = await medianCpu(() => {
    for (let i = 0; i < repeats; i++) redactor.redact(redactor.subjectOf(key, value), value)
  })
  return (1_000 * microsPerEvent * events.length) / (repeats * value.length)
}

for (const [name, sample] of Object.entries(samples)) {
  const [small, large] = [await msPerMegabyte(sample(2_000)), await msPerMegabyte(sample(1_000_000))]
  const detail = `in values of 1 MB, and ${small.toFixed(1)} in values of 2 KB`
  met.push(report(name, large, ' ms per MB', { bound: 40, sense: 'at most' }, detail))
}
process.exitCode = met.every(Boolean) ? 0 : 1
