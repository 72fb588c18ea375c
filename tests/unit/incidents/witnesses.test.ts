// @module-tag slow

import { afterAll, describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { explains } from '@/lib/alerts/notify/incidents/explains'
import { incidentBrief } from '@/lib/alerts/notify/message/incidentBrief'
import { incidentDuration } from '@/lib/format/incident'
import { change } from '../store/testDatabase'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
afterAll(db.close)

type Span = readonly [from: number, to: number]
const endSecond = 700
const isIn = (spans: readonly Span[], second: number) => spans.some(([from, to]) => second >= from && second < to)
const seconds = (step: number) => Array.from({ length: endSecond / step }, (_, index) => index * step)
const holder = (run: number) => `vm_00000000-0000-0000-0000-${String(run).padStart(12, '0')}`

function lease(second: number, name: string, holders?: object) {
  const marks = holders && { holders, marks: ['holder-changed'] }
  const key = Buffer.from(`/registry/leases/kube-system/${name}`)
  // The holder's clock is an hour ahead.
  const spec = { renewTime: new Date(at(second + 3_600)).toISOString() }
  const value = Buffer.from(
    JSON.stringify({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec }),
  )
  return { key, value, atMs: at(second), op: 'update', resource: 'leases', namespace: 'kube-system', name, ...marks }
}

/** The scheduler renews every two seconds. After each stop, it releases its Lease, and a new process takes it. */
const scheduler = (stops: readonly Span[]) => [
  ...seconds(2).flatMap((second) => (isIn(stops, second) ? [] : lease(second + 0.5, 'kube-scheduler'))),
  ...stops.flatMap(([, to], run) => [
    lease(to + 0.1, 'kube-scheduler', { from: holder(run), to: null, isOverdue: true }),
    lease(to + 0.4, 'kube-scheduler', { from: null, to: holder(run + 1) }),
  ]),
]

const application = (stops: readonly Span[]) =>
  seconds(1).flatMap((second) => (isIn(stops, second) ? [] : { key: Buffer.from('/app/tick'), atMs: at(second) }))

/** The scheduler renews every two seconds, and waits through each stall without losing its Lease. */
const renewals = (stalls: readonly Span[]) =>
  seconds(2).flatMap((second) => (isIn(stalls, second) ? [] : lease(second + 0.5, 'kube-scheduler')))

/** The writes of each cut arrive together at its end. */
const delayed = (writes: readonly { atMs: number }[], cuts: readonly Span[]) =>
  writes
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((one) => ({
      ...one,
      atMs: at(cuts.find(([from, to]) => one.atMs > at(from) && one.atMs < at(to))?.[1] ?? NaN) || one.atMs,
    }))

/** The writes of the period wait in a backlog, and arrive at equal intervals. */
function evenly(writes: readonly { atMs: number }[], [from, to]: Span) {
  const late = writes.filter(({ atMs }) => atMs > at(from) && atMs < at(to))
  const arrivalOf = (one) => Math.round(at(from + ((to - from) * (late.indexOf(one) + 1)) / (late.length + 1)))
  return writes.map((one) => (late.includes(one) ? { ...one, atMs: arrivalOf(one) } : one))
}

interface Story {
  /** No member responds in these periods. Without members, there is only an API server. */
  readonly silences?: readonly Span[]
  readonly members?: readonly string[]
  readonly writes: readonly { atMs: number }[]
  readonly error?: { readonly reason: string; readonly address: string }
  readonly asleep?: readonly Span[]
  /** The seconds at which a running server has analyzed the present. */
  readonly passes?: readonly number[]
}

async function incidentsOf({ silences = [], members = ['m0'], writes, error, asleep = [], passes = [] }: Story) {
  const laneOf = (state: string) =>
    [
      [0, state],
      ...silences.flatMap(([from, to]) => [
        [from, 'down'],
        [to, state],
      ]),
    ].filter(([from]) => from < endSecond)
  const lanes = Object.fromEntries(members.map((name, index) => [name, laneOf(index === 0 ? 'leader' : 'follower')]))
  const cluster = await db.addModel(() => undefined, { to: endSecond, lanes, members })
  const gauge = (metric: string, value: number, labels = {}) => ({ metric, labels, kind: 'gauge', value, spanMs: 0 })
  const own = (second: number) => [
    gauge('etcdscope_source_reachable', 1),
    gauge('etcdscope_recording_lag_seconds', 0),
    ...(error && isIn(silences, second) ? members : []).map((member) =>
      gauge('etcdscope_member_connect_error', 1, { member, member_id: `id-${member}`, ...error }),
    ),
  ]
  await db.writer.importSamples(
    cluster,
    seconds(5).flatMap((second) => (isIn(asleep, second) ? [] : { atMs: at(second), samples: own(second) })),
  )
  const changes = writes
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((one, index) => change({ revision: BigInt(index + 1), ...one }))
  const ownership = await db.writer.acquire(cluster, 'test', 3_600_000, Date.now())
  const { epoch } = await db.writer.cursor(cluster)
  await db.writer.append({ cluster, epoch, ownership, changes, through: BigInt(changes.length) })
  for (const second of passes) await db.analyze({ reader: db.reader, nowMs: at(second) }, cluster.name)
  const scope = { reader: db.reader, nowMs: at(endSecond), version: 'test' }
  const range = { from: new Date(at(0)).toISOString(), to: 'now' }
  return (await db.incidents(scope, { cluster: cluster.name, ...range })).items
}

const once: Span[] = [[100, 130]]
const fourTimes: Span[] = [100, 164, 228, 330].map((from) => [from, from + 14])

describe.each([[['m0']], [['m0', 'm1', 'm2']]])('with the members %s', (members) => {
  it('repeated stalls are one incident, whose message has the restarts and stands for the churn', async () => {
    const incidents = await incidentsOf({ members, silences: fourTimes, writes: scheduler(fourTimes) })
    expect(incidents).toMatchObject([{ severity: 'critical', title: 'Suspected: etcd stalled 4 times' }])
    const [incident] = incidents
    expect(incident.facts).toContainEqual(expect.objectContaining({ kind: 'lease-lost', count: 4 }))
    const brief = incidentBrief(incident, undefined, incident.title, at(endSecond))
    expect(brief.impact).toContain('kube-scheduler lost its Lease 4 times and restarted.')
    expect(brief.next).not.toContain('etcdscope')
    const { measure } = builtInRules.find(({ name }) => name === 'ApplicationLeaderChurn')
    expect(explains(incident, measure, { application: 'kube-system/kube-scheduler' })).toBe(true)
    expect(explains(incident, measure, { application: 'shop/operator' })).toBe(false)
  })

  it.each([
    ['a link that hangs', undefined],
    ['a closed tunnel', { reason: 'refused', address: 'other' }],
  ])('%s accuses nobody if other clients went on', async (_case, error) => {
    expect(await incidentsOf({ members, silences: once, writes: renewals([]), error })).toMatchObject([
      { severity: 'info', impact: { level: 'none' }, causes: [{ kind: 'unreachable' }] },
    ])
  })

  it.each([
    ['other', true],
    ['advertised', false],
  ])('without a witness, a refusal at an %s address accuses nobody: %s', async (address, isOwnLink) => {
    const error = { reason: 'refused', address }
    const [{ causes }] = await incidentsOf({ members, silences: [[640, 700]], writes: [{ atMs: at(1) }], error })
    expect(causes[0].kind === 'unreachable').toBe(isOwnLink)
  })

  it('a refusal at the advertised address was no crash if the term is the same afterwards', async () => {
    const error = { reason: 'refused', address: 'advertised' }
    expect(await incidentsOf({ members, silences: once, writes: [{ atMs: at(1) }], error })).toMatchObject([
      { severity: 'warning', impact: { level: 'unknown' }, causes: [{ kind: 'unreachable' }] },
    ])
  })

  const cut: Span[] = [[100, 210]]
  const twice: Span[] = [cut[0], [240, 270]]
  it.each([
    ['renewals never paused', cut, delayed(renewals([]), cut), 'none'],
    ['renewals paused briefly', cut, delayed(renewals([[150, 158]]), cut), 'unknown'],
    ['renewals paused as the cut began', cut, delayed(renewals([[100, 106]]), cut), 'unknown'],
    ['renewals paused until it ended', cut, delayed(renewals([[204, 210]]), cut), 'unknown'],
    ['renewals paused in neither of two cuts', twice, delayed(renewals([]), twice), 'none'],
    ['renewals paused in the shorter of two cuts', twice, delayed(renewals([[250, 256]]), twice), 'unknown'],
    ['only the number of writes is known, which can have been queued', cut, delayed(application([]), cut), 'unknown'],
    ['a slow link delivered renewals evenly that had paused', cut, evenly(renewals([[150, 158]]), cut[0]), 'unknown'],
    ['a slow link delivered other writes evenly', cut, evenly(application([[150, 158]]), cut[0]), 'unknown'],
    ['a slow link delivered renewals that never paused', cut, evenly(renewals([]), cut[0]), 'none'],
    ['an open watch showed a pause', cut, application([[150, 158]]), 'unknown'],
    ['nobody wrote', cut, [{ atMs: at(1) }], 'unknown'],
  ])(
    'a cut pages nobody, and is harmless only with evidence for all of it: %s',
    async (_case, silences, writes, level) => {
      expect(await incidentsOf({ members, silences, writes })).toMatchObject([
        { severity: 'info', impact: { level }, causes: [{ kind: 'unreachable' }] },
      ])
    },
  )

  it.each(['refused', 'tls'])('the error "%s" at the advertised address still notifies', async (reason) => {
    const error = { reason, address: 'advertised' }
    const [incident] = await incidentsOf({ members, silences: [[100, 160]], writes: application([]), error })
    expect(incident.severity).not.toBe('info')
    expect(incident.impact.level).not.toBe('none')
  })
})

it('says so if there is no witness, and still notifies of a lasting loss of contact', async () => {
  const [{ severity, causes }] = await incidentsOf({ silences: [[500, 700]], writes: [{ atMs: at(1) }] })
  expect([severity, causes[0].kind]).toEqual(['critical', 'unreachable'])
  expect(causes[0].summary).toContain('Whether etcd served other clients is unknown.')
})

it('notifies of a lasting loss of contact with the members, even while the watch delivers writes', async () => {
  expect(await incidentsOf({ silences: [[500, 700]], writes: application([]) })).toMatchObject([
    { severity: 'critical', impact: { level: 'unknown' }, causes: [{ kind: 'unreachable' }] },
  ])
})

it('takes any steady writer as a witness', async () => {
  expect(await incidentsOf({ silences: once, writes: application(once) })).toMatchObject([
    { severity: 'warning', causes: [{ kind: 'stall' }] },
  ])
})

it('sees the end of a stall, whichever pass closes its incident', async () => {
  const passes = seconds(5).filter((second) => second >= 230 && second <= 280)
  const [incident] = await incidentsOf({ silences: once, writes: application(once), passes })
  expect(incidentDuration(incident, at(endSecond))).toBe('30 s')
})

it('does not blame members that kept exchanging messages for a writer that shared the broken link', async () => {
  const incidents = await incidentsOf({ members: ['m0', 'm1', 'm2'], silences: once, writes: application(once) })
  expect(incidents).toMatchObject([{ severity: 'info', causes: [{ kind: 'unreachable' }] }])
})

it('keeps the stall as the cause if the link is cut afterwards', async () => {
  const stalls: Span[] = [[100, 114]]
  const [incident] = await incidentsOf({ silences: [...stalls, [160, 260]], writes: scheduler(stalls) })
  expect(incident.causes[0].kind).toBe('stall')
})

it.each([
  ['an application', [100, 200], application([[130, 160]])],
  ['a Lease', [100, 560], scheduler([[200, 220]])],
])('gives no all-clear for a cut, if %s shows a shorter stall within it', async (_case, cut, writes) => {
  const [{ impact }] = await incidentsOf({ silences: [cut], writes: delayed(writes, [cut]) })
  expect(impact.level).not.toBe('none')
  expect(impact.lostLeases?.length ?? 0).toBe(_case === 'a Lease' ? 1 : 0)
})

describe('through an API server alone', () => {
  it('finds the stalls that cost a Lease', async () => {
    expect(await incidentsOf({ members: [], writes: scheduler(fourTimes) })).toMatchObject([
      { severity: 'critical', title: 'Suspected: etcd or the API server stalled 4 times', to: expect.any(String) },
    ])
  })

  it.each([
    ['lost it', 0.2],
    ['lost and took it', 2],
  ])('finds them if the writes that %s have no exact time', async (_case, lateSeconds) => {
    const writes = scheduler(fourTimes).map((one) => {
      const stall = fourTimes.find(([, to]) => one.atMs >= at(to) && one.atMs < at(to + lateSeconds))
      const writtenBetween = stall && { fromMs: at(stall[0] - 1), toMs: one.atMs, isPolled: true }
      return stall ? { ...one, atSource: 'bound', writtenBetween } : one
    })
    expect(await incidentsOf({ members: [], writes })).toMatchObject([
      { severity: 'critical', title: 'Suspected: etcd or the API server stalled 4 times' },
    ])
  })

  const others = seconds(2).map((second) => lease(second, 'kube-controller-manager'))
  it.each([
    ['a laptop slept together with its cluster', { asleep: once }],
    ['only the scheduler stopped', { more: others }],
    ['the API server restarted', { more: [lease(129.9, 'apiserver-x', { from: holder(7), to: holder(8) })] }],
  ])('accuses nobody if %s', async (_case, { more = [], ...story }) => {
    expect(await incidentsOf({ members: [], writes: [...scheduler(once), ...more], ...story })).toEqual([])
  })

  it('accuses nobody if the scheduler stopped while the link hung', async () => {
    const writtenBetween = { fromMs: at(100), toMs: at(130), isPolled: true }
    const writes = delayed([...scheduler(once), ...others], once).map((one) =>
      one.atMs === at(130) ? { ...one, atSource: 'bound', writtenBetween } : one,
    )
    const incidents = await incidentsOf({ members: [], writes })
    expect(incidents.filter(({ severity }) => severity !== 'info')).toEqual([])
  })
})
