import { expect, it, onTestFinished } from 'vitest'
import { createDeriver } from '@/lib/workloads/deriver'
import { FakeClock } from '../../support/fakes/fakeClock'
import { counted, node, nodeLease, objectWriter } from '../../support/history/objectChanges'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'

/** Runs a deriver that has derived one ready Node. */
async function deriving() {
  const { cluster, ownership, reader, ...database } = await openWorkloadDatabase()
  const [clock, stop, calls, next] = [new FakeClock(), new AbortController(), [] as string[], objectWriter()]
  const writer = counted(database.writer, calls)
  const deriver = createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    cluster,
    writer,
    ownership: () => ownership,
    clock,
    signal: stop.signal,
    log() {},
  })
  const running = deriver.run()
  onTestFinished(async () => {
    stop.abort()
    await running
    await database.close()
  })
  async function append(write: [key: string, object: object]) {
    const change = next(...write, clock.nowMs())
    await database.append([change])
    const renewals = { after: change.revision - 1n, through: change.revision }
    return { epoch: 1, changes: [change], ...(change.resource === 'leases' && { renewals }) }
  }
  async function derived() {
    for (let pass = 0; pass < 5; pass++) await clock.advance(1_000)
    const through = await reader.derivedThrough(cluster, 1)
    const [row] = await reader.trackedAt(cluster, 1, through, 'node')
    return `${through} ${row?.step.health}`
  }
  deriver.wake(await append(node('True')))
  expect(await derived()).toBe('1 Healthy')
  calls.length = 0
  return { deriver, calls, append, derived }
}

it('moves past Lease renewals without reading them', async () => {
  const { deriver, calls, append, derived } = await deriving()
  deriver.wake(await append(nodeLease(0)))
  expect(await derived()).toBe('2 Healthy')
  expect(calls).toEqual(['writeDerived'])
})

it.each([
  ['before', [node('False'), nodeLease(0)]],
  ['after', [nodeLease(0), node('False')]],
])('derives a change that is stored just %s the renewals', async (_when, writes) => {
  const { deriver, append, derived } = await deriving()
  for (const batch of [await append(writes[0]), await append(writes[1])]) deriver.wake(batch)
  expect(await derived()).toBe('3 Progressing')
})
