import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createDescriber, createRedactor } from '../../lib/applications'
import { describeEvents } from '../../lib/collector/recording/describeEvents'
import { systemClock } from '../../lib/core/clock'
import { redactionDefaultNames } from '../../lib/core/cluster/redactionRule'
import { openWriter } from '../../lib/store'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { report } from './measure'

/**
 * Measures the CPU time that the default redaction rules add to describing and storing the Kubernetes fixture. The
 * rules are timed separately, because the total time varies between runs by more than the rules cost.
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
process.exitCode = Number(!report('default rules', (100 * added) / total, '%', { bound: 5, sense: 'at most' }, detail))
