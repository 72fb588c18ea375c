import { describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { atMinute, cluster, FakeHistory, memberLabels, minuteOf, start } from './fakeHistory'

/** The minute at which two of the three members are first seen down. */
const downAtMinute = 30

async function firingsOf(name: string, value: (minutes: number) => number | null): Promise<number[]> {
  const rule = builtInRules.find((one) => one.name === name)
  if (rule === undefined) throw new Error(`no rule ${name}`)
  const record = new FakeHistory(60)
  for (const member of ['a', 'b', 'c']) {
    const own = (minutes: number) => (value(minutes) === 0 && member === 'a' ? 1 : value(minutes))
    record.gauge('up', memberLabels(member), own).gauge('etcd_server_has_leader', memberLabels(member), own)
  }
  const { firings } = await backtest({
    reader: record.reader(),
    cluster,
    rule,
    fromMs: start,
    toMs: atMinute(60),
    intervalMs: 15_000,
    series: false,
    thresholds: [],
    elapsedMs: () => performance.now(),
  })
  return firings.map(({ from }) => minuteOf(from))
}

describe('rules about members', () => {
  it('do not count time without scrapes toward the pending period', async () => {
    const paused = (minutes: number) => {
      if (minutes < downAtMinute) return 1
      if (minutes <= downAtMinute + 0.25) return 0
      return minutes < downAtMinute + 4.5 ? null : 1
    }
    expect(await firingsOf('etcdInsufficientMembers', paused)).toEqual([])
    expect(await firingsOf('etcdNoLeader', paused)).toEqual([])
  })

  it('fire on time while the members are scraped', async () => {
    const down = (minutes: number) => (minutes < downAtMinute ? 1 : 0)
    expect(await firingsOf('etcdInsufficientMembers', down)).toEqual([downAtMinute + 3])
  })
})
