import { systemClock } from '@/lib/core/clock'
import { openWriter } from '@/lib/store/sql/writer'
import { seededRandom } from '../../../support/generators/seededRandom'
import { sharedChange } from './sharingModel'

/**
 * A child process that records one cluster of a shared database, and occasionally runs retention and a value sweep.
 * Arguments: database URL, cluster, seed, last revision.
 */
const [databaseUrl = '', name = '', seedText = '1', end = '0'] = process.argv.slice(2)
const seed = Number(seedText)
const random = seededRandom(seed)
const writer = await openWriter({ databaseUrl, clock: systemClock })
const cluster = await writer.ensureCluster(name, 'etcd', false)
const taken = await writer.acquire(cluster, name, 3_600_000, Date.now())
if (taken === null) throw new Error('the fresh lease was refused')
const ownership = taken
const pause = () => new Promise<void>((resolve) => setTimeout(resolve, 1))

let through = 0n
async function record(): Promise<void> {
  const changes = []
  for (let left = 1 + Math.floor(random() * 6); left > 0 && through < BigInt(end); left--) {
    changes.push(sharedChange(seed, ++through))
  }
  if (changes.length > 0) await writer.append({ cluster, epoch: 1, ownership, changes, through })
}

while (through < BigInt(end)) {
  await record()
  if (random() > 0.04) continue
  await writer.retain(cluster, {
    ownership: () => ownership,
    cutoffs: { heartbeats: null, events: null, status: null, configuration: sharedChange(seed, through).atMs },
    nowMs: () => 1_900_000_000_000,
    pause,
    signal: new AbortController().signal,
  })
  await writer.sweepValues({ pause: record, signal: new AbortController().signal })
}
await writer.close()
