// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { Analyzer } from '@/lib/incidents/analyzer'
import { readElection } from '@/lib/incidents/elections/election'
import { rankElection } from '@/lib/incidents/elections/rankElection'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(() => db.close())

/** A member is away from one second to another. m0 leads throughout. */
type Away = [member: string, from: number, to: number, exit?: Source]
/** How polls saw each exit. A member that is only scraped has none. */
type Source = 'announced' | 'unannounced' | 'unknown' | 'scraped'

async function incidentsOf(cluster, to: number) {
  const scope = { reader: db.reader, nowMs: at(to), version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })).items
}

async function absences(source: Source, away: Away[], to: number, members = ['m0', 'm1', 'm2']) {
  const isPolled = source !== 'scraped'
  const isAway = (name: string, seconds: number) =>
    away.some(([member, from, until]) => member === name && seconds >= from && seconds < until)
  const model: Model = (signal, member, seconds, peer) => {
    if (signal === 'voting') return undefined
    if (isAway(member, seconds) || !['processStart', 'peerBytes'].includes(signal)) return null
    if (signal === 'peerBytes') return isAway(peer, seconds - 1) ? 0 : undefined
    const last = away.findLast(([name, , until]) => name === member && until <= seconds)
    return last && at(last[2] - 1) / 1000
  }
  const laneOf = (name: string) =>
    [
      [0, 'follower'],
      ...away.flatMap(([member, from, until]) =>
        member === name
          ? [
              [from, 'down'],
              [until, 'follower'],
            ]
          : [],
      ),
    ].filter(([seconds]) => seconds < to)
  const lanes = Object.fromEntries(away.map(([member]) => [member, laneOf(member)]))
  const cluster = await db.addModel(model, { to, lanes, members, isPolled })
  for (const [member, from, , seen = source] of isPolled ? away : []) {
    const labels = { exit: seen, member, member_id: `id-${member}` }
    const exit = { metric: 'etcdscope_member_exits_total', labels, kind: 'counter', value: 1, spanMs: 1_000 }
    await db.writer.importSamples(cluster, [{ atMs: at(from), samples: [exit] }])
  }
  return incidentsOf(cluster, to)
}

const paged = (incidents) =>
  incidents.filter(({ severity }) => severity !== 'info').map(({ causes }) => causes[0].members.join())

describe.each<Source>(['announced', 'unknown', 'scraped'])('if exits are %s', (source) => {
  it('a rolling reboot notifies nobody', async () => {
    const incidents = await absences(
      source,
      [
        ['m1', 30, 100],
        ['m2', 110, 180],
      ],
      200,
    )
    expect(paged(incidents)).toEqual([])
    expect(incidents[0].causes[0].kind).toBe(source === 'announced' ? 'member-stopped' : 'member-down')
  })

  it('a member that does not return notifies after two minutes', async () => {
    expect(paged(await absences(source, [['m1', 30, 999]], 145))).toEqual([])
    expect(paged(await absences(source, [['m1', 30, 999]], 150))).toEqual(['m1'])
  })

  it('a member that goes away again gets only the rest of its allowance', async () => {
    const twice: Away[] = [
      ['m1', 30, 100],
      ['m1', 130, 999],
    ]
    expect(paged(await absences(source, twice, 175))).toEqual([])
    expect(paged(await absences(source, twice, 180))).toEqual(['m1'])
  })
})

it('a member gets a new allowance once it has run for six minutes', async () => {
  expect(
    paged(
      await absences(
        'announced',
        [
          ['m1', 10, 80],
          ['m1', 450, 999],
        ],
        520,
      ),
    ),
  ).toEqual([])
})

it.each<[string, Away[]]>([
  ['by itself', [['m2', 60, 999]]],
  [
    'after the restart of another member',
    [
      ['m1', 30, 40],
      ['m2', 60, 999],
    ],
  ],
])('an unannounced exit %s notifies after 40 seconds', async (_, away) => {
  expect(paged(await absences('unannounced', away, 95))).toEqual([])
  expect(paged(await absences('unannounced', away, 100))).toEqual(['m2'])
})

it.each<Source>(['unknown', 'scraped'])('two of five members get no allowance if exits are %s', async (source) => {
  const members = ['m0', 'm1', 'm2', 'm3', 'm4']
  expect(
    paged(
      await absences(
        source,
        [
          ['m1', 30, 999],
          ['m2', 60, 999],
        ],
        75,
        members,
      ),
    ),
  ).toEqual(['m1'])
})

it.each<[Source, string[]]>([
  ['unannounced', ['m2', 'm1']],
  ['announced', []],
])('an unknown exit that follows an %s one notifies for %j', async (exit, members) => {
  expect(
    paged(
      await absences(
        'unknown',
        [
          ['m1', 10, 60, exit],
          ['m2', 130, 999],
        ],
        180,
      ),
    ),
  ).toEqual(members)
})

it('a voter that has never responded through the load balancer still counts for the quorum', async () => {
  const model: Model = (signal, member, seconds) =>
    signal === 'voting' || member === 'm2' || (member === 'm1' && seconds < 30) ? undefined : null
  const lanes = {
    m0: [],
    m1: [
      [0, 'follower'],
      [30, 'down'],
    ],
  }
  const incidents = await incidentsOf(await db.addModel(model, { to: 55, lanes }), 55)
  expect(incidents).toMatchObject([{ severity: 'info', causes: [{ kind: 'member-down' }] }])
})

describe('writers that stop', () => {
  const stopped =
    (hasProbes: boolean): Model =>
    (signal, _member, seconds) =>
      signal === 'puts' ? (seconds > 90 ? 0 : 20) : signal.startsWith('read') && !hasProbes ? null : undefined
  const times = Array.from({ length: 30 }, (_, index) => 5 * index + 5)
  const drop = (severity: string) => [{ severity, causes: [{ kind: 'traffic-drop' }] }]

  it('are only listed while etcd serves consistent reads', async () => {
    expect(await incidentsOf(await db.addModel(stopped(true)), 150)).toMatchObject(drop('info'))
  })

  it('notify if those reads fail', async () => {
    const cluster = await db.addModel(stopped(true))
    const failed = (member: string) => ({
      metric: 'etcdscope_read_probe_failures_total',
      labels: { member, member_id: `id-${member}` },
      kind: 'counter',
      value: 2.5,
      spanMs: 5_000,
    })
    await db.writer.importSamples(
      cluster,
      times.slice(18).map((seconds) => ({ atMs: at(seconds), samples: ['m0', 'm1', 'm2'].map(failed) })),
    )
    expect(await incidentsOf(cluster, 150)).toMatchObject([{ severity: 'warning' }])
  })

  it.each([
    ['keeps reading', 1, 'info'],
    ['cannot read', 0, 'warning'],
    ['does not exist, as in an import', null, 'warning'],
  ])('without probes, if the recording %s', async (_, value, severity) => {
    const cluster = await db.addModel(stopped(false), { isPolled: false })
    const samples = [{ metric: 'etcdscope_source_reachable', labels: {}, kind: 'gauge', value, spanMs: 0 }]
    if (value !== null)
      await db.writer.importSamples(
        cluster,
        times.map((seconds) => ({ atMs: at(seconds), samples })),
      )
    expect(await incidentsOf(cluster, 150)).toMatchObject(drop(severity))
  })
})

it('a leader change names the restart of a leader that cannot be polled, and has no state afterwards', async () => {
  const model: Model = (signal, member, seconds) => {
    if (member !== 'm0' || signal === 'voting' || seconds < 30) return undefined
    return seconds < 60 ? null : signal === 'processStart' ? at(55) / 1000 : undefined
  }
  const lanes = {
    m0: [
      [0, 'leader'],
      [30, 'down'],
      [55, 'removed'],
    ],
    m1: [
      [0, 'follower'],
      [32, 'leader'],
    ],
  }
  const cluster = await db.addModel(model, { to: 90, lanes })
  const names = { fromName: 'm0', fromMemberId: 'id-m0', toName: 'm1', toMemberId: 'id-m1' }
  const change = {
    atMs: at(32),
    term: 3n,
    ...names,
    transition: 'unresponsive',
    planned: false,
    leaderlessMs: 2_000,
    elections: 1,
    revision: null,
  }
  const election = await readElection(
    { reader: db.reader, nowMs: at(90) },
    cluster,
    change,
    new Analyzer(db.reader, cluster),
  )
  expect(JSON.stringify(rankElection(election))).toContain('It restarted 23 s after the change')
})
