import { describe, expect, it, onTestFinished } from 'vitest'
import { createCollectorStatus } from '@/lib/collector/collectorStatus'
import type { ChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { createInbox } from '@/lib/collector/recording/inbox'
import { recordSession, type SessionItem } from '@/lib/collector/recording/recorder'
import { RenewalTracker, renewalCommitMs } from '@/lib/collector/recording/renewalTracker'
import { FakeClock } from '../../support/fakes/fakeClock'
import { leaseKey, leaseValue, writeOf } from '../../support/fakes/fakeWrites'

/** Records a session in which the Lease of one Node is already known, at revision 2. */
async function recording({ canWait = true } = {}) {
  const clock = new FakeClock()
  const tracker = new RenewalTracker([])
  const status = createCollectorStatus(clock.nowMs, () => {}, tracker)
  const source = createInbox<SessionItem>(1_000)
  const commits: { revisions: number[]; timesMs: number[] }[] = []
  const database = { delayMs: 0 }
  const append: ChangeWriter['append'] = async (_target, { events, timing }) => {
    if (database.delayMs > 0) await clock.sleep(database.delayMs)
    commits.push({
      revisions: events.map(({ modRevision }) => Number(modRevision)),
      timesMs: [...(timing.revisionTimes?.values() ?? [])],
    })
    return { changes: events.length, lastAtMs: null, hasTimestamps: false }
  }
  async function* session() {
    for (let items = await source.take(); items !== null; items = await source.take()) yield* items
  }
  const ended = recordSession(
    session,
    new AbortController().signal,
    { epoch: 1, revision: 1n, lastAtMs: null },
    {
      changeWriter: { append },
      cluster: { id: 1, name: 'test' },
      ownership: () => ({}),
      nowMs: clock.nowMs,
      onDurable: status.durable,
      onConnection: status.connection,
      commitIntervalMs: 0,
      renewals: { tracker, clock, canWait },
    },
  )
  const end = async () => {
    source.end()
    await ended
  }
  onTestFinished(async () => void (await Promise.all([end(), clock.advance(60_000)])))
  let revision = 1n
  const send = async (item: SessionItem) => {
    await source.put(item, 1)
    await clock.advance(0)
  }
  const write = (key = leaseKey, value: Uint8Array | null = leaseValue()) =>
    send(writeOf(++revision, key, value, clock.nowMs()))
  await send({ kind: 'connection', state: 'open', endpoint: 'a' })
  await write()
  await clock.advance(renewalCommitMs)
  commits.length = 0
  const stored = () => commits.map(({ revisions }) => revisions)
  return { clock, status, commits, database, stored, send, write, end }
}

describe('renewals', () => {
  it('share one commit per interval, and keep the times of their arrival', async () => {
    const { clock, commits, write } = await recording()
    const timesMs: number[] = []
    for (let second = 0; second < 10; second++) {
      timesMs.push(clock.nowMs())
      await write()
      await clock.advance(1_000)
    }
    expect(commits).toEqual([
      { revisions: [3, 4, 5, 6, 7], timesMs: timesMs.slice(0, 5) },
      { revisions: [8, 9, 10, 11, 12], timesMs: timesMs.slice(5) },
    ])
  })

  it.each([
    ['another key', '/registry/pods/default/web', Buffer.from('{}')],
    ['a new holder', leaseKey, leaseValue({ holderIdentity: 'other' })],
    ['a released Lease', leaseKey, leaseValue({ holderIdentity: '' })],
    ['a short Lease', leaseKey, leaseValue({ leaseDurationSeconds: 5 })],
    ['an unreadable Lease', leaseKey, leaseValue().subarray(0, 40)],
    ['a deleted Lease', leaseKey, null],
    ['a new Lease', `${leaseKey}-2`, leaseValue()],
    ['a key that only resembles a Lease', '/app/leases/kube-node-lease/node', leaseValue()],
  ])('are committed at once together with %s', async (_name, key, value) => {
    const { stored, write } = await recording()
    await write()
    expect(stored()).toEqual([])
    await write(key, value)
    expect(stored()).toEqual([[3, 4]])
  })

  it('are committed when the watch is lost, after which the holders are unknown', async () => {
    const { clock, stored, write, send } = await recording()
    await write()
    await send({ kind: 'connection', state: 'lost', endpoint: 'a', error: null })
    expect(stored()).toEqual([[3]])
    await clock.advance(100)
    await write()
    await write()
    expect(stored()).toEqual([[3], [4]])
  })

  it('wait if an API server delivers them, and its cursors are saved after them', async () => {
    const { clock, stored, write, send } = await recording()
    const asJson = (holderIdentity: string) =>
      Buffer.from(JSON.stringify({ kind: 'Lease', spec: { holderIdentity, leaseDurationSeconds: 15 } }))
    const storedAtSave: number[][] = []
    await write(leaseKey, asJson('node'))
    await send({ kind: 'after', run: async () => void storedAtSave.push(stored().flat()) })
    await write(leaseKey, asJson('node'))
    expect([stored(), storedAtSave]).toEqual([[], []])
    await clock.advance(renewalCommitMs + 100)
    expect([stored(), storedAtSave]).toEqual([[[3, 4]], [[3, 4]]])
    await write(leaseKey, asJson('node'))
    await write(leaseKey, asJson('other'))
    expect(stored().flat()).toEqual([3, 4, 5, 6])
  })

  it('of any application wait, until its key says something new', async () => {
    const { clock, stored, write } = await recording()
    const report = (role: string) => write('/app/a', Buffer.from(JSON.stringify({ role, at: clock.nowMs() })))
    for (let count = 0; count < 4; count++) {
      await report('replica')
      await clock.advance(10_000)
    }
    await report('replica')
    expect(stored().flat()).toEqual([3, 4, 5, 6])
    await report('primary')
    expect(stored().flat()).toEqual([3, 4, 5, 6, 7, 8])
  })

  it('are committed when the session ends', async () => {
    const { stored, write, end } = await recording()
    await write()
    await end()
    expect(stored()).toEqual([[3]])
  })

  it('do not wait if the commit interval is configured', async () => {
    const { stored, write } = await recording({ canWait: false })
    await write()
    expect(stored()).toEqual([[3]])
  })

  it('cause no lag while they wait, but do once the database is late', async () => {
    const { clock, status, database, write } = await recording()
    await write()
    await clock.advance(renewalCommitMs - 1_000)
    expect(status.view(3n)).toMatchObject({ headRevision: 2n, storedRevision: 2n, lagMs: 0 })
    await clock.advance(1_000)
    expect(status.view(2n)).toMatchObject({ headRevision: 3n, storedRevision: 3n, lagMs: 0 })

    database.delayMs = 20_000
    await write()
    await clock.advance(renewalCommitMs)
    await write()
    expect(status.view(2n)).toMatchObject({ headRevision: 5n, storedRevision: 3n })
    await clock.advance(3_000)
    expect(status.view(2n).lagMs).toBe(3_000)
  })

  it('do not hide the lag of a watch that has stalled', async () => {
    const { clock, status, write } = await recording()
    await write()
    status.view(9n)
    await clock.advance(2_000)
    expect(status.view(9n)).toMatchObject({ headRevision: 9n, lagMs: 2_000 })
  })
})
