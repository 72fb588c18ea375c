import { describe, expect, it } from 'vitest'
import { createCollectorStatus } from '@/lib/collector/collectorStatus'
import { recordingSamples } from '@/lib/collector/recordingSamples'
import { AppError } from '@/lib/core/errors'

function statusAt() {
  const now = { ms: 1_000 }
  const states: string[] = []
  const status = createCollectorStatus(
    () => now.ms,
    () => states.push('changed'),
  )
  const connection = (state: 'connecting' | 'open' | 'lost', error: AppError | null = null) =>
    status.connection({ kind: 'connection', state, endpoint: 'http://etcd:2379', error, etcdClusterId: null })
  const stored = (through: bigint, catchingUp = false) => status.durable({ through, changes: 1, lagMs: 30, catchingUp })
  return { now, status, connection, stored }
}

describe('collector status', () => {
  it('reports unknown values before the first contact', () => {
    const { status } = statusAt()
    expect(status.view(null)).toMatchObject({
      state: 'reconnecting',
      storedRevision: null,
      lagMs: null,
      eventsPerSecond: null,
    })
  })

  it('reports an empty watched cluster as live without lag', () => {
    const { status, connection } = statusAt()
    status.reached(0n, 1n)
    connection('open')
    status.durable({ through: 1n, changes: 0, lagMs: 0, catchingUp: false })
    expect(status.view(1n)).toMatchObject({ state: 'live', storedRevision: 1n, lagMs: 0, eventsPerSecond: 0 })
  })

  it('stays in backfilling while connected but far behind', () => {
    const { status, connection, stored } = statusAt()
    status.reached(10n, 5_000n)
    connection('open')
    expect(status.view(null).state).toBe('backfilling')
    stored(4_999n, true)
    expect(status.view(null).state).toBe('live')
  })

  it('reports the lag of the latest changes, and 0 when idle', () => {
    const { now, status, connection, stored } = statusAt()
    status.reached(10n, 10n)
    connection('open')
    stored(11n)
    expect(status.view(11n)).toMatchObject({ state: 'live', lagMs: 30, eventsPerSecond: 0.2 })
    now.ms += 6_000
    expect(status.view(11n)).toMatchObject({ lagMs: 0, eventsPerSecond: 0 })
  })

  it('reports an unknown lag and the error after losing the source', () => {
    const { now, status, connection, stored } = statusAt()
    status.reached(10n, 10n)
    connection('open')
    stored(11n)
    connection('lost', new AppError('PERMISSION_DENIED', 'User a may not read.'))
    expect(status.view(11n)).toMatchObject({
      state: 'reconnecting',
      error: 'User a may not read.',
      lagMs: null,
      eventsPerSecond: null,
    })
    // Member polls still show that the head has advanced.
    status.view(12n)
    now.ms += 4_000
    expect(status.view(12n).lagMs).toBe(4_000)
  })

  it('reports the age of the oldest unstored revision while a backlog shrinks', () => {
    const { now, status, connection, stored } = statusAt()
    status.reached(10n, 10n)
    connection('open')
    for (const head of [100n, 200n, 300n]) {
      status.view(head)
      now.ms += 20_000
    }
    expect(status.view(300n).lagMs).toBe(60_000)
    stored(150n)
    expect(status.view(300n).lagMs).toBe(40_000)
    expect(recordingSamples(status.view(300n)).map(({ value }) => value)).toEqual([1, 40])
    status.durable({ through: 300n, changes: 150, lagMs: 40_000, catchingUp: false })
    expect(status.view(300n).lagMs).toBe(0)
  })

  it('stores no lag sample while the lag is unknown', () => {
    const { status } = statusAt()
    expect(recordingSamples(status.view(5n)).map(({ metric, value }) => [metric, value])).toEqual([
      ['etcdscope_source_reachable', 0],
    ])
  })
})

it('keeps the error of a full database until a write succeeds', () => {
  const status = createCollectorStatus(
    () => 0,
    () => undefined,
  )
  status.failed(new AppError('STORE_UNWRITABLE', 'The disk is full.'))
  status.reached(10n, 90n)
  status.connection({ kind: 'connection', state: 'open', endpoint: 'etcd', error: null, etcdClusterId: null })
  expect(status.view(90n)).toMatchObject({ state: 'reconnecting', error: 'The disk is full.' })
  status.durable({ through: 90n, changes: 80, lagMs: 0, catchingUp: false })
  expect(status.view(90n)).toMatchObject({ state: 'live', error: null })
})
