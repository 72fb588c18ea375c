// @module-tag slow

import { afterAll, describe, expect, it } from 'vitest'
import { leaderChanges } from '@/lib/query/members/leaderChanges'
import { at, type Lanes, type Model, openIncidentDatabase } from './modelCluster'

/** m0 leads, and m2 loses its peers. `flakyFollower.test.ts` has the same on recordings of real etcd. */

const db = await openIncidentDatabase()
afterAll(() => db.close())

interface Flap {
  readonly cut: number
  readonly back: number
  /** When m0 leads again. Without it, the election is still running. */
  readonly elected?: number
}

interface Story {
  readonly flaps: readonly Flap[]
  readonly now: number
  /** The period in which no member receives a message from another. */
  readonly silence?: readonly [number, number]
  readonly lanes?: Lanes
  readonly change?: object
  readonly model?: Model
}

async function diagnosisOf({ flaps, now, silence = [0, 0], lanes = {}, change = {}, model }: Story) {
  const laneOf = (state: string, from: 'cut' | 'back'): Lanes[string] => [
    [0, state],
    ...flaps.flatMap((flap, index) => [
      ...(flap[from] < now ? [[flap[from], 'no-leader', 2 + 5 * index]] : []),
      ...(flap.elected ? [[flap.elected, state, 7 + 5 * index]] : []),
    ]),
  ]
  const traffic: Model = (signal, member, seconds, peer) => {
    const isCut = [member, peer].includes('m2') && flaps.some(({ cut, back }) => seconds > cut && seconds <= back)
    const isSilent = isCut || (seconds > silence[0] && seconds <= silence[1])
    const own = model?.(signal, member, seconds, peer)
    return own !== undefined ? own : signal === 'peerBytes' && isSilent ? 0 : undefined
  }
  const cluster = await db.addModel(traffic, {
    to: now,
    lanes: { m0: laneOf('leader', 'back'), m1: laneOf('follower', 'back'), m2: laneOf('follower', 'cut'), ...lanes },
  })
  for (const [index, { back, elected }] of flaps.entries()) {
    if (elected === undefined) continue
    await db.writer.recordLeaderChange(cluster, {
      ...{ fromMemberId: 'id-m0', fromName: 'm0', toMemberId: 'id-m0', toName: 'm0', revision: null },
      ...{ atMs: at(elected), leaderlessMs: 1_000 * (elected - back + 1), planned: false, transition: 'timeout' },
      ...{ term: BigInt(7 + 5 * index), elections: 5, ...change },
    })
  }
  const scope = { reader: db.reader, nowMs: at(now), version: '' }
  const range = { cluster: cluster.name, from: new Date(at(0)).toISOString(), to: new Date(at(now)).toISOString() }
  const { items } = await db.incidents(scope, range)
  return {
    incidents: items.map(({ severity, causes: [first] }) => `${severity} ${first.kind} ${first.members}`),
    causes: items.flatMap(({ causes }) => causes),
    elections: (await leaderChanges(scope, range)).items.map(({ causes }) => causes[0].kind),
  }
}

const twice = [
  { cut: 30, back: 50, elected: 53 },
  { cut: 80, back: 100, elected: 103 },
]
const third = { cut: 130, back: 150 }

describe('a follower that keeps forcing elections', () => {
  it.each<[string, Story]>([
    ['between two cuts', { flaps: twice, now: 120 }],
    ['in the next cut', { flaps: [...twice, { cut: 130, back: 160 }], now: 155 }],
    ['in an election that has run for 25 s', { flaps: [...twice, third], now: 175 }],
    ['after an election of 25 s', { flaps: [...twice, { ...third, elected: 175 }], now: 190 }],
    ['without terms', { flaps: twice, now: 120, change: { term: 0n, elections: 1, transition: 'metrics' } }],
  ])('is the cause of one warning and of each election %s', async (_, story) => {
    const { incidents, causes, elections } = await diagnosisOf(story)
    expect(incidents).toEqual(['warning member-rejoin m2'])
    expect(causes[0].nextStep).toMatch(/^Repair the link between m2 .*--pre-vote/)
    expect(new Set(elections)).toEqual(new Set(['member-rejoin']))
  })

  it('is cut off if it does not return', async () => {
    const { incidents } = await diagnosisOf({ flaps: [...twice, { cut: 130, back: 400 }], now: 300 })
    expect(incidents).toEqual(['warning member-isolated m2'])
  })

  it('is not blamed if the term rose by one', async () => {
    const { causes, elections } = await diagnosisOf({ flaps: twice, now: 120, change: { elections: 1 } })
    expect([...causes.map(({ kind }) => kind), ...elections]).not.toContain('member-rejoin')
  })
})

it.each<[string, Story, string]>([
  ['a long cut', { flaps: twice.slice(0, 1), now: 70 }, 'warning member-isolated m2'],
  ['a brief cut', { flaps: [{ cut: 45, back: 50, elected: 51 }], now: 70 }, 'info member-rejoin m2'],
])('one forced election after %s is a cause in both', async (_, story, incident) => {
  const { incidents, causes, elections } = await diagnosisOf(story)
  expect([incidents, elections]).toEqual([[incident], ['member-rejoin']])
  expect(causes.find(({ kind }) => kind === 'member-rejoin').nextStep).toContain('--pre-vote')
})

describe('the quorum is still lost during such flapping', () => {
  const flaps = [...twice, third]
  const followsUntil = (seconds: number, state: string): Lanes => ({
    m1: [
      [0, 'follower'],
      [seconds, state],
    ],
  })
  // The first scrape afterwards would spread its increase over the gap.
  const unscraped: Model = (signal, _, seconds) =>
    signal === 'processStart' && seconds > 150 && seconds <= 185 ? null : undefined
  const withoutTraffic: Model = (signal) => (signal === 'peerBytes' ? null : undefined)

  it.each<[string, Story]>([
    ['if all links fail in the election', { flaps, now: 175, silence: [155, 175] }],
    ['if they fail for only a part of it', { flaps, now: 185, silence: [155, 170] }],
    ['if another member fails in the election', { flaps, now: 175, lanes: followsUntil(152, 'down') }],
    ['if another member fails in a cut', { flaps, now: 175, lanes: followsUntil(145, 'down') }],
    [
      'if the traffic was not scraped during it',
      { flaps: [...twice, { ...third, elected: 185 }], now: 195, model: unscraped },
    ],
    ['if no leader is elected within a minute', { flaps, now: 215 }],
    ['if nothing shows that the members are connected', { flaps, now: 175, model: withoutTraffic }],
  ])('%s', async (_, story) => {
    const { incidents } = await diagnosisOf(story)
    expect(incidents).toEqual([expect.stringMatching(/^critical quorum-lost/)])
  })

  it('and so it is after a long election that no member forced', async () => {
    const { incidents } = await diagnosisOf({ flaps: [{ cut: 50, back: 50 }], now: 75 })
    expect(incidents).toEqual([expect.stringMatching(/^critical quorum-lost/)])
  })
})

it('calls it a lost quorum if two members can send but not receive', async () => {
  const isDeaf = (member: string, seconds: number) =>
    (member === 'm2' && seconds > 130) || (member === 'm1' && seconds > 150)
  const model: Model = (signal, member, seconds) =>
    signal === 'peerBytes' ? (isDeaf(member, seconds) ? 0 : 900) : undefined
  const { incidents } = await diagnosisOf({ flaps: [third], now: 195, model })
  expect(incidents).toEqual([expect.stringMatching(/^critical quorum-lost/)])
})
