import { expect, it } from 'vitest'
import { MetricsScraper } from '@/lib/collector/members/metrics/metricsScraper'

/** etcd 3.6 adds 1 to its gauge for each request that raises an alarm, and subtracts 1 when it is disarmed. */
interface Reading {
  gauge?: number
  puts?: number
  start?: number
  leads?: number
}

const alarm = { memberId: 'a1', type: 'NOSPACE' } as const
const family = (name: string, value: number, labels = {}) => ({ name, series: [{ labels, value }] })
const familiesOf = ({ gauge, puts = 0, start = 100, leads = 1 }: Reading) => [
  family('process_start_time_seconds', start),
  family('etcd_mvcc_put_total', puts),
  family('etcd_server_has_leader', 1),
  family('etcd_server_is_leader', leads),
  ...(gauge === undefined
    ? []
    : [family('etcd_debugging_server_alarms', gauge, { server_id: 'a1', alarm_type: 'NOSPACE' })]),
]

async function scraped(rounds: (Reading | Reading[])[], stored = []) {
  let readings: Reading[] = []
  const scraper = new MetricsScraper(
    { scrape: async (url) => familiesOf(readings[url]) },
    [],
    () => 0,
    () => undefined,
    stored,
  )
  for (const round of rounds) {
    readings = [round].flat()
    const members = readings.map((_, at) => ({ id: `a${at + 1}`, name: `m${at + 1}`, endpoint: String(at) }))
    await scraper.scrapeAll(members, new AbortController().signal)
  }
  return scraper
}

const raised = [{ puts: 5 }, { gauge: 3, puts: 9 }, { gauge: 3, puts: 9 }]
const followerPuts = (length: number) =>
  Array.from({ length }, (_, round) => ({ leads: 0, gauge: 3, puts: 10 + round }))
const restarted = [...raised, { start: 200 }, { start: 200 }]

it.each([
  ['a restart', restarted],
  ['a restart with a lower gauge', [...raised, { start: 200, gauge: 1 }]],
  ['it is raised again from -1 to 0', [...restarted, { start: 200, gauge: -1 }, { start: 200, gauge: 0 }]],
  ['puts that were counted during its first scrape', [{}, { gauge: 1, puts: 9 }, { gauge: 1, puts: 10 }]],
  ['a follower catches up while no leader responds', [...raised, ...followerPuts(3)]],
  ['a follower catches up', [...restarted, ...[1, 50].map((puts) => [{ start: 200 }, { leads: 0, puts }])]],
])('keeps an alarm after %s', async (_, rounds) => {
  expect((await scraped(rounds)).alarms).toEqual([alarm])
})

it.each([
  ['its gauge falls to 0', [{}, { gauge: 1 }, { gauge: 0 }]],
  ['its gauge falls but stays positive', [...raised, { gauge: 2, puts: 9 }]],
  ['it is disarmed after a restart', [...restarted, { start: 200, gauge: -1 }]],
  [
    'only a follower replays it',
    [
      [{ gauge: 2 }, { leads: 0 }],
      [
        { gauge: 2, puts: 5 },
        { leads: 0, gauge: 2 },
      ],
    ],
  ],
  ['only a follower can be scraped, and it keeps applying puts', [...raised, ...followerPuts(70)]],
  ['a put succeeds after a restart', [...restarted, { start: 200, puts: 1 }]],
])('ends an alarm if %s', async (_, rounds) => {
  expect((await scraped(rounds)).alarms).toEqual([])
})

it.each([
  ['the gauge', { gauge: 2 }, []],
  ['the stored status', {}, [alarm]],
])('checks an alarm that %s has at startup against the puts', async (_, reading, stored) => {
  const stateAfter = async (...puts: number[]) =>
    (
      await scraped(
        puts.map((count) => ({ ...reading, puts: count })),
        stored,
      )
    ).alarmStates[0].state
  expect([await stateAfter(1), await stateAfter(1, 1), await stateAfter(1, 2)]).toEqual([
    'inherited',
    'raised',
    'cleared',
  ])
})
