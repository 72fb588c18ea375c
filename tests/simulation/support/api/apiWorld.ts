import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import '@/lib/apiserver/credentialLibrary'
import { type Collector, startCollector } from '@/lib/collector'
import { systemClock } from '@/lib/core/clock'
import type { StoreReader } from '@/lib/store'
import { kubeconfigFor } from '../../../support/apiserver/apiRecording'
import { type FakeApiserver, startApiserver } from '../../../support/apiserver/fakeApiserver'
import { clusterSettings } from '../../../support/collector/collectorHarness'
import { seededRandom } from '../../../support/generators/seededRandom'
import { makeCertificates } from '../../../support/network/certificates'
import { openSharedDatabase } from '../runWorld'
import { type Link, startLink } from '../times/slowLink'
import { installVirtualTime } from '../virtualTime'
import { type Balancer, startBalancer } from './balancer'
import { Objects } from './objects'

/** One simulation: a fake API server behind a balancer, and the production collector, over HTTP/2 in virtual time. */
export interface ApiWorld {
  readonly objects: Objects
  readonly server: FakeApiserver
  readonly balancer: Balancer
  /** Between the balancer and the server. It is used only with `hasLink`. */
  readonly link: Link
  readonly random: () => number
  readonly reader: StoreReader
  /** The cluster's name in the store. */
  readonly cluster: string
  startRecording(): void
  stopRecording(): Promise<void>
  /** Adds a line to the log that is shown if the seed fails. */
  note(line: string): void
}

/** What the simulations of one test file share. */
export async function openApiWorlds(databaseUrl?: string) {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-api-worlds-'))
  const database = await openSharedDatabase(databaseUrl)
  const { serverCertFile, serverKeyFile, caFile } = await makeCertificates(folder)
  const tls = { cert: await readFile(serverCertFile), key: await readFile(serverKeyFile), rejectUnauthorized: false }

  async function run<T>(seed: number, scenario: (world: ApiWorld) => Promise<T>, { hasLink = false, ...more } = {}) {
    const log: string[] = []
    const random = seededRandom(seed)
    const cluster = `seed-${seed}`
    const time = installVirtualTime({ startMs: Date.UTC(2026, 0, 5, 12), random: seededRandom(~seed) })
    const note = (line: string) => void log.push(`${(time.elapsedMs() / 1_000).toFixed(3)} ${line}`)
    const objects = new Objects(random)
    const server = await startApiserver(objects.model, { tls, hasTimers: true })
    const port = Number(new URL(server.url).port)
    const link = await startLink(port)
    const balancer = await startBalancer(hasLink ? link.port : port)
    const url = `https://127.0.0.1:${balancer.port}`
    const kubernetes = await kubeconfigFor(folder, url, { cluster: { 'certificate-authority': caFile } })
    const settings = clusterSettings([], {
      name: cluster,
      kubernetes,
      commitIntervalMs: 500,
      metricsIntervalMs: 15_000,
      ...more,
    })
    let collector: Collector | null = null
    const world: ApiWorld = {
      ...{ objects, server, balancer, link, random, cluster, note },
      reader: database.reader,
      startRecording() {
        const { writer } = database
        const fingerprintKey = Buffer.alloc(32, 7)
        collector ??= startCollector({
          clusters: [settings],
          writer,
          fingerprintKey,
          secretKey: Buffer.alloc(32, 8),
          clock: systemClock,
          log: note,
        })
      },
      async stopRecording() {
        await collector?.stop()
        collector = null
      },
    }
    try {
      return { result: await time.run(scenario(world).finally(world.stopRecording), 3 * 3_600_000), log }
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${log.join('\n')}`)
    } finally {
      await balancer.stop()
      await link.stop()
      await server.stop()
      time.end()
    }
  }

  return {
    run,
    database,
    async close() {
      await database.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
