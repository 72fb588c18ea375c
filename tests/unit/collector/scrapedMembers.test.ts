import { expect, it } from 'vitest'
import { LateHandovers } from '@/lib/collector/members/lateHandovers'
import { ScrapeRounds } from '@/lib/collector/members/scraped/scrapeRounds'
import { leaderChangeType } from '@/lib/format/leaderChangeText'
import { leaderChangeItem } from '@/lib/incidents/elections/leaderChangeItem'
import { FakeClock } from '../../support/fakes/fakeClock'

it('lets a slow scrape finish in a later round, without delaying the other members or aborting it', async () => {
  const clock = new FakeClock()
  const target = (name: string, takesMs: number) => ({
    name,
    async scrape(_, signal) {
      await clock.sleep(takesMs, signal)
      signal.throwIfAborted()
      return []
    },
  })
  const [rounds, targets] = [new ScrapeRounds(clock), [target('fast', 10), target('slow', 8_000)]]
  const seen = []
  for (let round = 0; round < 3; round++) {
    const next = rounds.next(targets, new Set(), AbortSignal.any([]))
    await clock.advance(5_000)
    seen.push((await next).map(({ name, latencyMs }) => `${name} ${latencyMs ?? 'overdue'}`).sort())
  }
  expect(seen).toEqual([['fast 10'], ['fast 10', 'slow overdue'], ['fast 10', 'slow 8000']])
})

it.each([
  ['a', 1, [true]],
  ['a', 2, []],
  ['c', 1, []],
])(
  'with a MoveLeader call on %s, an unobserved change of %i elections is planned: %j',
  async (id, elections, planned) => {
    const late = new LateHandovers({ id: 1, name: 'prod' }, undefined)
    const change = { atMs: 50_000, leaderlessMs: 4_000, term: 7n, planned: false, transition: 'unobserved' }
    late.noteChanges([{ ...change, elections, fromMemberId: 'a', toMemberId: 'b' }])
    const labels = { grpc_method: 'MoveLeader', grpc_code: 'OK', member_id: id }
    const found = await late.take(
      [{ metric: 'grpc_server_handled_total', labels, value: 1, spanMs: 5_000 }],
      [],
      53_000,
    )
    expect(found.map((one) => one.planned)).toEqual(planned)
  },
)

const timeout = { atMs: 50_000, leaderlessMs: 1_500, term: 7n, elections: 1, planned: false, transition: 'timeout' }
const fromA = { ...timeout, fromMemberId: 'a', toMemberId: 'b' }

it.each([
  ['a timeout with a call on the old leader', [fromA], 'a', ['possibly planned']],
  ['an unresponsive leader that counted a call', [{ ...fromA, transition: 'unresponsive' }], 'a', ['unknown']],
  ['a timeout with a call on another member', [fromA], 'b', []],
  ['a timeout long before the call', [{ ...fromA, atMs: 30_000 }], 'a', []],
  ['a crash', [{ ...fromA, transition: 'crash' }], 'a', []],
  ['two elections', [{ ...fromA, elections: 2 }], 'a', []],
  ['a leader that was elected again', [{ ...fromA, toMemberId: 'a' }], 'a', []],
  [
    'a timeout just after the transfer that the call explains',
    [{ ...fromA, atMs: 46_000, term: 5n, planned: true, transition: 'transfer' }, fromA],
    'a',
    [],
  ],
])('corrects an apparent failure only if it was a transfer: %s', async (_case, changes, id, corrected) => {
  const late = new LateHandovers({ id: 1, name: 'prod' }, undefined)
  late.noteChanges(changes)
  const labels = { grpc_method: 'MoveLeader', grpc_code: 'OK', member_id: id }
  const found = await late.take([{ metric: 'grpc_server_handled_total', labels, value: 1, spanMs: 5_000 }], [], 53_000)
  expect(found.map((one) => leaderChangeType(leaderChangeItem(one)))).toEqual(corrected)
})

it.each([
  ['still leads', 1, 0, []],
  ['has lost the leadership', 0, 1, [true]],
  ['has got it back', 1, 2, [true]],
])('counts the call of a member only if it moved the leadership: it %s', async (_case, isLeader, seen, planned) => {
  const late = new LateHandovers({ id: 1, name: 'prod' }, undefined)
  const sample = (metric: string, value: number, labels = {}) => ({
    metric,
    labels: { member_id: 'a', ...labels },
    value,
    spanMs: 5_000,
  })
  const call = sample('grpc_server_handled_total', 1, { grpc_method: 'MoveLeader', grpc_code: 'OK' })
  await late.take(
    [call, sample('etcd_server_is_leader', isLeader), sample('etcd_server_leader_changes_seen_total', seen)],
    [],
    49_000,
  )
  late.noteChanges([fromA])
  expect((await late.take([], [], 54_000)).map((one) => one.planned)).toEqual(planned)
})
