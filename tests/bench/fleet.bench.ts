/**
 * Two web servers and three collectors record four clusters in one PostgreSQL, while processes and the database are
 * killed at random. It checks that no change is lost or duplicated and that the API keeps responding.
 *
 *   npm run bench fleet      takes about 12 minutes
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { startFleet } from '../support/collector/fleet'
import { writeSeededLoad } from '../support/etcd/seededLoad'
import { seededRandom } from '../support/generators/seededRandom'
import { startProduct } from '../support/product/product'
import { report } from './measure'

const durationMs = 10 * 60_000
const seed = 1_216
const pollMs = 250
/** After a database restart, requests are not counted for this long, because the database is still coming back. */
const databaseBackMs = 5_000

const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-fleet-'))
const fleet = await startFleet(['one', 'two', 'three', 'four'])
const config = path.join(folder, 'clusters.yaml')
const listed = [...fleet.clusters].map(([name, { endpoints }]) => `  - { name: ${name}, endpoints: [ ${endpoints} ] }`)
await writeFile(config, `clusters:\n${listed.join('\n')}\n`)
const keys = { ETCDSCOPE_FINGERPRINT_KEY: Buffer.alloc(32, 7).toString('base64') }
const web = () =>
  startProduct({ DATABASE_URL: fleet.databaseUrl, ETCDSCOPE_CONFIG: config, ETCDSCOPE_ROLE: 'web', ...keys })
const webs = [await web(), await web()]

let isRunning = true
const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** The load is light, because more writes would only lengthen the final comparison. */
const loads = [...fleet.clusters.values()].map(async ({ endpoints }, at) => {
  for (let round = 0; isRunning; round++) {
    await writeSeededLoad(endpoints, { seed: seed + at * 100_000 + round, operations: 20, leases: false })
    await wait(2_000)
  }
})

let databaseDownUntilMs = 0
const polls = { sent: 0, succeeded: 0, silentMs: 0, longestMs: 0 }
/** Simulates a client behind a load balancer. A response from either server counts. */
const polling = (async () => {
  for (let at = 0; isRunning; at++) {
    await wait(pollMs)
    if (Date.now() < databaseDownUntilMs) continue
    const requests = [at, at + 1].map(async (which) => {
      const response = await fetch(`${webs[which % 2]?.address}/api/v1/clusters/one/changes?limit=20`, {
        signal: AbortSignal.timeout(5_000),
      })
      if (!response.ok) throw new Error(String(response.status))
    })
    const startedMs = Date.now()
    const hasSucceeded = await Promise.any(requests).then(
      () => true,
      () => false,
    )
    // The request does not count if the database was killed while it ran.
    if (Date.now() < databaseDownUntilMs) continue
    polls.sent++
    polls.silentMs = hasSucceeded ? 0 : polls.silentMs + (Date.now() - startedMs) + pollMs
    polls.longestMs = Math.max(polls.longestMs, polls.silentMs)
    if (hasSucceeded) polls.succeeded++
  }
})()

const random = seededRandom(seed)
const oneOf = <T>(some: Iterable<T>): T | undefined => [...some].sort(() => random() - 0.5)[0]
const counts: Record<string, number> = {}
const faults = {
  async 'collectors killed'() {
    const victim = oneOf(fleet.collectors)
    if (victim !== undefined) await fleet.end(victim)
    await wait(random() * 4_000)
    fleet.startCollector()
  },
  async 'collectors paused'() {
    const victim = oneOf(fleet.collectors)
    victim?.kill('SIGSTOP')
    await wait(12_000)
    victim?.kill('SIGCONT')
  },
  async 'web servers killed'() {
    const victim = oneOf(webs)
    const pid = victim?.serverPid()
    if (pid !== undefined) process.kill(pid, 'SIGKILL')
    await wait(random() * 3_000)
    await victim?.start()
  },
  async 'databases killed'() {
    databaseDownUntilMs = Number.POSITIVE_INFINITY
    await fleet.server.kill()
    await wait(random() * 3_000)
    await fleet.server.start()
    databaseDownUntilMs = Date.now() + databaseBackMs
  },
}

try {
  while (fleet.collectors.size < 3) fleet.startCollector()
  const endMs = Date.now() + durationMs
  while (Date.now() < endMs) {
    await wait(2_000 + random() * 8_000)
    const [name, inject] = oneOf(Object.entries(faults)) ?? []
    if (name === undefined || inject === undefined) continue
    counts[name] = (counts[name] ?? 0) + 1
    await inject()
  }
  isRunning = false
  await Promise.all([...loads, polling])
  await fleet.waitForHeads(60_000)
  const compared = await fleet.compare()
  const events = compared.reduce((sum, { witnessed: told }) => sum + told.length, 0)
  const wrong = compared.filter(
    ({ witnessed: told, recorded }) =>
      JSON.stringify(told, bigintReplacer) !== JSON.stringify(recorded, bigintReplacer),
  )
  let broken = 0
  for (const { name } of compared) {
    const cluster = await fleet.reader.cluster(name)
    if (cluster === null || cluster.gaps.length > 0 || (await fleet.reader.verify(cluster)).firstBad !== null) broken++
  }
  const detail = `${events} events of ${compared.length} clusters; ${Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ')}`
  const results = [
    report('clusters with lost or duplicated events', wrong.length, '', { bound: 0, sense: 'at most' }, detail),
    report('clusters with a gap or a broken chain', broken, '', { bound: 0, sense: 'at most' }, ''),
    report(
      'successful requests',
      (polls.succeeded / polls.sent) * 100,
      ' %',
      { bound: 99.9, sense: 'at least' },
      `${polls.sent} requests while the database was up; longest outage ${polls.longestMs} ms`,
    ),
  ]
  if (results.includes(false)) process.exitCode = 1
} finally {
  isRunning = false
  await Promise.all(webs.map((each) => each.dispose()))
  await fleet.dispose()
  await rm(folder, { recursive: true, force: true })
}

function bigintReplacer(_name: string, value: unknown) {
  return typeof value === 'bigint' ? String(value) : value
}
