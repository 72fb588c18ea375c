import { expect, it } from 'vitest'
import { changesOf } from '@/lib/incidents/timeline/clusterChanges'
import { votersAt } from '@/lib/incidents/timeline/outages'
import { SampleGrid } from '@/lib/incidents/timeline/sampleGrid'
import { signals } from '@/lib/incidents/timeline/signals'
import { Timeline } from '@/lib/incidents/timeline/timeline'

const at = (seconds: number) => Date.UTC(2027, 0, 5, 12) + seconds * 1000

/** Each row is listed from one second until another. Its process starts at the second that `startAt` returns. */
type Row = [id: string, name: string, from: number, to: number, state: string, startAt?: (seconds: number) => number]

function timelineOf(...rows: Row[]) {
  const grid = new SampleGrid({ fromMs: at(0), toMs: at(120) })
  let id = 0
  for (const [memberId, member, from, to, state, startAt = () => -9_000] of rows) {
    const times = Array.from({ length: (to - from) / 5 }, (_, index) => from + 5 * (index + 1))
    const add = (metric: string, value: (seconds: number) => number) => {
      const samples = times.map((seconds) => ({ atMs: at(seconds), value: value(seconds), spanMs: 0 }))
      grid.add({ id: id++, metric, kind: 'gauge', labels: { member, member_id: memberId }, bounds: [], samples })
    }
    add(signals.voting.metric, () => 1)
    if (state !== 'down') add(signals.processStart.metric, (seconds) => at(startAt(seconds)) / 1000)
  }
  const states = rows.map(([memberId, name, from, to, state]) => {
    return { memberId, name, state, term: null, fromMs: at(from), toMs: at(to) }
  })
  return new Timeline(grid, at(120), { states, leaderChanges: [], logLines: [], restores: [] })
}

const leader: Row = ['a0', 'm0', 0, 120, 'leader']
const summariesOf = (timeline: Timeline) => changesOf(timeline).map(({ summary }) => summary)

it.each(['m2', 'other'])('reports no removal or restart if the ID of m1 returns under the name %s', (name) => {
  const timeline = timelineOf(
    leader,
    ['a1', 'm1', 0, 50, 'follower', (seconds) => (seconds < 50 ? -9_000 : 46)],
    ['a2', 'm2', 0, 120, 'down'],
    ['a1', name, 50, 120, 'follower', () => 46],
  )
  expect(summariesOf(timeline)).toEqual([`Member a1 changed its name from m1 to ${name}.`])
  expect(timeline.historyOf('m1')?.outages).toEqual([])
  expect(votersAt(timeline, at(100))).toEqual(name === 'm2' ? ['m0', 'm2-a1', 'm2-a2'] : ['m0', 'm2', name])
})

it('reports a removal if the ID leaves the list', () => {
  expect(summariesOf(timelineOf(leader, ['a1', 'm1', 0, 50, 'follower']))).toEqual(['Member m1 was removed.'])
})

it('keeps one name for a member and its replacement', () => {
  const timeline = timelineOf(leader, ['a1', 'm1', 0, 50, 'follower'], ['b1', 'm1', 45, 120, 'follower', () => 44])
  expect(timeline.members).toEqual(['m0', 'm1'])
})
