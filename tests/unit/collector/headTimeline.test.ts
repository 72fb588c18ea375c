import { expect, it } from 'vitest'
import { Confirmations } from '@/lib/collector/confirmations'
import { createFreshnessEvidence } from '@/lib/collector/freshnessEvidence'
import { MemberSight } from '@/lib/collector/memberSight'
import { HeadTimeline } from '@/lib/collector/recording/headTimeline'
import { RenewalTracker } from '@/lib/collector/recording/renewalTracker'
import { WriteSilence } from '@/lib/collector/recording/writeSilence'
import { timeOf } from '@/lib/core/time/instant'
import { freshnessOf } from '@/lib/history/common/freshness'
import { FakeClock } from '../../support/fakes/fakeClock'
import { liveStatus } from '../../support/history/liveStatus'

type Reading = [revision: number, sentS: number, respondedS?: number]

function timelineOf(readings: Reading[], intervalS = 1) {
  const heads = new HeadTimeline(new FakeClock())
  for (const [revision, sentS, respondedS = sentS] of readings)
    heads.note({
      revision: BigInt(revision),
      fromMs: sentS * 1_000,
      toMs: respondedS * 1_000,
      intervalMs: intervalS * 1_000,
    })
  return heads
}

// biome-ignore format: a table
it.each<[string, Reading[], number, number, object]>([
  ['a prompt event', [[10, 100]], 1, 101, { atMs: 101_000 }],
  ['a hang', [[10, 100], [11, 101, 108]], 1, 108, { fromMs: 100_000, atMs: 108_000 }],
  ['an old response after a hang', [[10, 100], [10, 101, 108]], 1, 108, { fromMs: 101_000, atMs: 108_000 }],
  ['a frozen member', [[10, 100], [11, 101], [12, 107]], 1, 108, { fromMs: 100_000, atMs: 101_000 }],
  ['responses out of order', [[11, 101], [10, 100, 102]], 1, 108, { fromMs: 100_000, atMs: 101_000 }],
  ['slow polls', [[10, 100]], 30, 129, { atMs: 129_000 }],
  ['a slow poll that is on its way', [[10, 100]], 30, 130.5, { atMs: 130_000 }],
  ['a slow poll that saw the revision long before', [[10, 100], [11, 110]], 30, 120, { fromMs: 100_000, atMs: 110_000 }],
  ['a restore', [[50, 90], [10, 100]], 1, 108, { fromMs: 100_000, atMs: 108_000 }],
  ['a clock that was set back', [[9, 900], [10, 100]], 1, 108, { fromMs: 100_000, atMs: 108_000 }],
])('dates revision 11 after %s', (_, readings, intervalS, receivedS, expected) => {
  expect(timelineOf(readings, intervalS).timeOf(11n, receivedS * 1_000)).toEqual(expected)
})

it('keeps every write of a long backlog within its interval', () => {
  const heads = timelineOf(Array.from({ length: 5_000 }, (_, second) => [10 * second, second]))
  for (let revision = 1; revision < 49_000; revision += 97) {
    const { fromMs, atMs } = heads.timeOf(BigInt(revision), 6_000_000)
    expect([fromMs < revision * 100, revision * 100 <= atMs]).toEqual([true, true])
  }
})

function recording() {
  const clock = new FakeClock()
  const heads = new HeadTimeline(clock)
  const view = { state: 'live', sinceMs: clock.nowMs(), headRevision: 10n, storedRevision: 10n }
  const evidence = createFreshnessEvidence({
    ...{ clock, heads, commitIntervalMs: 500, renewals: new RenewalTracker([]), silence: new WriteSilence([]) },
    confirmations: new Confirmations(clock.nowMs, () => 30_000),
    sight: new MemberSight(undefined, clock.nowMs()),
    status: { view: () => view },
    members: { view: () => null, headRevision: () => view.headRevision },
  })
  const poll = (revision: bigint, fromMs = clock.nowMs()) => {
    view.headRevision = revision
    heads.note({ revision, fromMs, toMs: clock.nowMs(), intervalMs: 1_000 })
  }
  const keys = () =>
    freshnessOf({ epochs: [], gaps: [], snapshot: liveStatus(clock.nowMs(), evidence.toStored()) }, clock.nowMs()).keys
  poll(10n)
  return { clock, startMs: clock.nowMs(), view, evidence, poll, keys }
}

it.each([5_000, 8 * 3_600_000])(
  'stays behind after %i ms without evidence, until a new head revision is stored',
  (ms) => {
    const { clock, startMs, view, evidence, poll, keys } = recording()
    expect(keys()).toBeUndefined()
    clock.skipTime(ms)
    for (const step of [
      () => poll(10n, startMs),
      () => {
        view.storedRevision = 11n
        evidence.noteChange(clock.nowMs())
      },
      () => poll(500n),
    ]) {
      step()
      expect(keys()).toEqual({ asOf: timeOf(startMs), reason: 'behind' })
    }
    view.storedRevision = 500n
    expect(keys()).toBeUndefined()
  },
)

it('advances during a backfill that never reaches the head', () => {
  const { clock, startMs, view, poll, keys } = recording()
  for (const storedRevision of [10n, 900n]) {
    clock.skipTime(120_000)
    Object.assign(view, { state: 'backfilling', storedRevision })
    poll(storedRevision + 500n)
  }
  expect(keys().asOf).toBe(timeOf(startMs + 120_000))
})
