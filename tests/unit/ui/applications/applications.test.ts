import { expect, it } from 'vitest'
import { etcdFindings, windowBefore } from '@/app/_screens/applications/etcdFindings'
import { formatLeaderlessTime, holderLanes } from '@/app/_screens/applications/prepareApplications'
import { recentConfigChanges, separateConfiguration } from '@/app/_screens/overview/recentConfigChanges'

const at = '2026-01-01T00:10:00.000Z'
const p99 = (...values) => ({ series: [{ points: values.map((value, time) => [time, value]) }] })

it('reports an election, an incident and the disk latency before a failover', () => {
  const findings = etcdFindings(
    [{ at, toName: 'm2', classification: 'unplanned' }],
    [{ title: 'Slow disk on m1', severity: 'warning' }],
    [['WAL fsync', p99(0.002, null, 0.8)]],
  )
  expect(findings).toMatchObject([
    { tone: 'warn', text: expect.stringContaining('etcd elected m2') },
    { tone: 'warn', text: 'Slow disk on m1' },
    { tone: 'info', text: 'WAL fsync: p99 up to 800 ms' },
  ])
})

it('does not report etcd as healthy if it was not observed', () => {
  const tones = (incidents, value) => etcdFindings([], incidents, [['WAL fsync', p99(value)]]).map(({ tone }) => tone)
  expect(tones([], null)).toEqual(['unknown', 'unknown', 'unknown'])
  expect(tones(null, 0.002)).toEqual(['ok', 'unknown', 'info'])
})

it('looks back from the start of the outage, and formats the leaderless time as bounds', () => {
  const change = { at, leaderlessMs: 200, unavailableAtMostMs: 30_000 }
  expect(Date.parse(at) - windowBefore(change).fromMs).toBe(120_000)
  expect([
    formatLeaderlessTime(change),
    formatLeaderlessTime({ leaderlessMs: null, unavailableAtMostMs: null }),
  ]).toEqual(['200 ms to 30 s', 'unknown'])
})

it('draws a missing leader as a problem, and a free lock as normal', () => {
  const vacant = (kind) => ({
    prefix: kind,
    name: kind,
    leadership: { kind, terms: [{ from: at, to: at, holder: null }] },
  })
  expect(holderLanes([vacant('leader'), vacant('lock')]).map(({ state }) => state)).toEqual(['no-leader', 'free'])
})

it('lists frequently changed configuration, gives many new keys one row, and only counts counters', () => {
  const change = (key, op, summary) => ({
    key,
    op,
    summary,
    at,
    revision: '1',
    name: null,
    resource: null,
    leaseId: null,
  })
  const changes = Array.from({ length: 60 }, (_, i) => [
    change('/service/pg/config', 'update', `ttl ${i} → ${i + 1}`),
    change(`/service/pg/${i}`, 'create', 'created, 1 B'),
    { ...change('/counter', 'update', `${i} → ${i + 1}`), marks: ['number-changed'] },
  ]).flat()
  expect(recentConfigChanges(changes, 8).map(({ change, times }) => [change.key, times])).toEqual([
    ['/service/pg/0', 60],
    ['/service/pg/config', 60],
  ])
  expect(separateConfiguration(changes).data).toBe(60)
})
