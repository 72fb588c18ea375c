// @module-tag exhaustive
// @module-tag replay

import { afterAll, describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { memberRules } from '@/lib/alerts/builtin/memberRules'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { change } from '../store/testDatabase'
import { at, type Model, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

/** Times are in seconds. etcd starts a second before the member responds again, unless `start` says otherwise. */
interface Restart {
  member: string
  from: number
  to: number
  start?: number
  isKilled?: boolean
}

const three = ['m0', 'm1', 'm2']
const five = [...three, 'm3', 'm4']

const inTurn = (order: string[], { apart = 30, down = 5 } = {}): Restart[] =>
  order.map((member, index) => ({ member, from: 60 + index * apart, to: 60 + index * apart + down }))
const thrice = (order: string[]) => [...order, ...order, ...order]

interface Options {
  members?: string[]
  hasLogs?: boolean
  /** If true, the first process of each member logs only warnings. */
  startsQuiet?: boolean
  /** Fields of the exit that the Pod reports for each restart. */
  exit?: { exitCode: number; reason: string; secondsEarlier?: number; namespace?: string; container?: string }
  /** Without polls, a member is known only from scrapes every 15 s, as through a kubeconfig. */
  isPolled?: boolean
  /** How polls see the leader leave. */
  transition?: 'shutdown' | 'crash' | 'inconclusive'
  extra?: (member: string, seconds: number) => object[]
  to?: number
  interval?: number
}

/** Stores the restarts. m0 leads at first, and a leader that restarts is followed by the next running member. */
async function store(restarts: Restart[], options: Options = {}) {
  const { members = three, hasLogs = true, isPolled = true, transition = 'shutdown', extra = () => [] } = options
  const { interval = isPolled ? 5 : 15, to = 15 * Math.ceil((restarts.at(-1).from + 45) / 15) } = options
  const awayAt = (member: string, seconds: number) =>
    restarts.find((one) => one.member === member && seconds >= one.from && seconds < one.to)
  const isRunning = (member: string, seconds: number) =>
    !(seconds < (awayAt(member, seconds)?.start ?? Infinity) && awayAt(member, seconds))
  const leaders = [{ from: 0, name: 'm0' }]
  for (const { member, from } of restarts) {
    const name = members.find((one) => !awayAt(one, from))
    if (member === leaders.at(-1).name && name) leaders.push({ from, name })
  }
  const edges = [...new Set([0, ...restarts.flatMap((one) => [one.from, one.to])])].filter((one) => one < to)
  const stateAt = (member: string, seconds: number) => {
    if (awayAt(member, seconds)) return 'down'
    return leaders.findLast(({ from }) => from <= seconds).name === member ? 'leader' : 'follower'
  }
  const laneOf = (member: string) => edges.sort((a, b) => a - b).map((seconds) => [seconds, stateAt(member, seconds)])
  const model: Model = (signal, member, seconds, peer) => {
    if (signal === 'voting') return undefined
    if (awayAt(member, seconds) || (!isPolled && /^(read|status)/.test(signal))) return null
    if (signal === 'peerBytes' && !isRunning(peer, seconds - 1)) return 0
    const last = restarts.findLast((one) => one.member === member && one.to <= seconds)
    return signal === 'processStart' && last ? at(last.start ?? last.to - 1) / 1000 : undefined
  }
  const lanes = Object.fromEntries(members.map((one) => [one, laneOf(one)]))
  const cluster = await db.addModel(model, { to, lanes, members, interval, isPolled })
  const scrapes = Array.from({ length: to / interval }, (_, index) => (index + 1) * interval).map((seconds) => {
    const running = members.filter((member) => !awayAt(member, seconds))
    const gauge = (metric: string, value: number) => ({ metric, labels: {}, kind: 'gauge', spanMs: 0, value })
    const samples = [
      gauge('etcdscope_failures_tolerated', running.length - (members.length + 1) / 2),
      gauge('etcdscope_members', members.length),
      ...running.flatMap((member) =>
        extra(member, seconds).map((one) => ({ ...one, labels: { member, member_id: `id-${member}`, ...one.labels } })),
      ),
    ]
    return { atMs: at(seconds), samples }
  })
  await db.writer.importSamples(cluster, scrapes)
  // As on etcd 3.4 without TLS, only the handover of a leader shows how a member stopped.
  for (const { member, from } of isPolled ? restarts : []) {
    const labels = { exit: 'unknown', member, member_id: `id-${member}` }
    const exit = { metric: 'etcdscope_member_exits_total', labels, kind: 'counter', value: 1, spanMs: 1_000 }
    await db.writer.importSamples(cluster, [{ atMs: at(from), samples: [exit] }])
  }
  for (const [index, { from, name }] of isPolled ? [...leaders.entries()].slice(1) : []) {
    const fromName = leaders[index - 1].name
    const names = { fromName, fromMemberId: `id-${fromName}`, toName: name, toMemberId: `id-${name}` }
    const how = { transition, planned: transition === 'shutdown', leaderlessMs: 0, elections: 1, revision: null }
    await db.writer.recordLeaderChange(cluster, { atMs: at(from), term: BigInt(2 + index), ...names, ...how })
  }
  for (const member of hasLogs ? members : []) {
    const started = (seconds: number) => [
      [seconds, 'starting an etcd server'],
      [seconds + 0.5, 'ready to serve client requests'],
    ]
    const own = restarts.filter((one) => one.member === member)
    const lines = [
      ...(options.startsQuiet ? [[20, 'slow fdatasync', 'warn']] : started(-600)),
      ...own.flatMap((one) => [
        ...(one.isKilled || (options.startsQuiet && one === own[0])
          ? []
          : [[one.from, 'received signal; shutting down']]),
        ...started(one.start ?? one.to - 1),
      ]),
    ]
      .filter(([seconds]) => seconds < to)
      .map(([seconds, msg, level = 'info']) =>
        JSON.stringify({ level, ts: new Date(at(seconds)), caller: 'embed/etcd.go:1', msg }),
      )
    await logStore.appendLog(cluster, createLogParser({ member }).parse(lines, at(to)).entries)
  }
  if (options.exit) await storePods(cluster, restarts, options.exit)
  return { cluster, to }
}

async function storePods(
  cluster,
  restarts: Restart[],
  { secondsEarlier = 0, namespace = 'kube-system', container = 'etcd', ...exit },
) {
  const changes = restarts.map(({ member, from, to }, index) => {
    const name = `etcd-${member}`
    const terminated = { ...exit, finishedAt: new Date(at(from - secondsEarlier)) }
    const status = { containerStatuses: [{ name: container, state: { running: {} }, lastState: { terminated } }] }
    const spec = { containers: [{ name: 'etcd' }, { name: 'metrics' }] }
    const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec, status }))
    const key = Buffer.from(`/registry/pods/${namespace}/${name}`)
    return change({ revision: BigInt(index + 2), atMs: at(to), key, value, resource: 'pods', namespace, name })
  })
  const ownership = await db.writer.acquire(cluster, 'test', 60_000, Date.now())
  await db.writer.append({ cluster, epoch: 1, ownership, changes, through: changes.at(-1).revision })
}

/** Returns the first cause of each incident that notifies. */
async function pages(restarts: Restart[], options?: Options) {
  const { cluster, to } = await store(restarts, options)
  const scope = { reader: db.reader, nowMs: at(to), version: '' }
  const { items } = await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })
  return items.filter(({ severity }) => severity !== 'info').map(({ causes }) => causes[0])
}

const failedChecks = (value: number) => ({
  metric: 'etcd_server_health_failures',
  kind: 'counter',
  spanMs: 5_000,
  value,
})
const loop = { kind: 'restart-loop' }

describe.each<[string, Options]>([
  ['with logs', {}],
  ['without logs', { hasLogs: false }],
  ['through a kubeconfig', { isPolled: false }],
])('%s', (_, options) => {
  it.each([
    ['the leader first', thrice(three), three],
    ['the leader last', thrice(three.toReversed()), three],
    ['another order each time', ['m1', 'm2', 'm0', 'm0', 'm2', 'm1', 'm2', 'm0', 'm1'], three],
    ['one retry', [...three, ...three, 'm2'], three],
    ['five members', thrice(five), five],
  ])('repeated rolling restarts with %s notify nobody', async (_, order, members) => {
    expect(await pages(inTurn(order), { ...options, members })).toEqual([])
  })

  it.each([
    ['one member', ['m1', 'm1', 'm1']],
    ['two of three members', ['m0', 'm1', 'm0', 'm1', 'm0']],
    ['one member after a rolling restart', [...three, 'm2', 'm2']],
  ])('clean restarts of %s are a loop', async (_, order) => {
    expect(await pages(inTurn(order), options)).toMatchObject([{ ...loop, members: [order.at(-1)] }])
  })

  it('a member that does not return from its turn notifies after two minutes', async () => {
    const restarts = inTurn(thrice(three))
    restarts.at(-1).to = 1_000
    expect(await pages(restarts, { ...options, to: 405 })).toEqual([])
    expect(await pages(restarts, { ...options, to: 435 })).toMatchObject([{ members: ['m2'] }])
  })

  it('restarts in turn with failed health checks are a loop', async () => {
    const causes = await pages(inTurn(thrice(three)), { ...options, extra: () => [failedChecks(1)] })
    expect(causes[0]).toMatchObject({ ...loop, summary: expect.stringMatching(/About \d+ health checks failed/) })
  })
})

it.each([
  ['livez', 'error', [loop]],
  ['livez', 'success', []],
  ['readyz', 'error', []],
])('restarts in turn beside checks of /%s with the status %s', async (type, status, causes) => {
  const checks = { ...failedChecks(1), metric: 'etcd_server_healthchecks_total', labels: { type, status } }
  expect(await pages(inTurn(thrice(three)), { extra: () => [checks] })).toMatchObject(causes)
})

it.each([
  ['a reboot between two scrapes', { from: 65, to: 115 }, 0],
  ['a quick restart that only the next scrape shows to be over', { from: 59, start: 64, to: 120 }, 0],
  ['a member that runs again and stays silent', { from: 65, start: 70, to: 1_000 }, 1],
])('with one scrape a minute, %s notifies as expected', async (_, times, count) => {
  expect(await pages([{ member: 'm2', ...times }], { isPolled: false, interval: 60, to: 240 })).toHaveLength(count)
})

it('health checks that fail only while a member starts do not count', async () => {
  const restarts = inTurn(thrice(three))
  const isStarting = (member: string, seconds: number) =>
    restarts.some((one) => one.member === member && seconds === one.to + 5)
  const extra = (member: string, seconds: number) => [failedChecks(isStarting(member, seconds) ? 3 : 0)]
  expect(await pages(restarts, { extra })).toEqual([])
})

it('restarts in turn during an alarm have an incident of their own, with the link between the two', async () => {
  const alarm = { metric: 'etcdscope_alarm', labels: { type: 'NOSPACE' }, kind: 'gauge', spanMs: 0, value: 1 }
  const { cluster, to } = await store(inTurn(thrice(three)), { extra: (_, seconds) => (seconds > 40 ? [alarm] : []) })
  const scope = { reader: db.reader, nowMs: at(to), version: '' }
  const { items } = await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })
  expect(items.map(({ causes }) => causes[0].kind)).toEqual(['restart-loop', 'quota-exceeded'])
  expect(items[0].causes[0].summary).toContain('fails a liveness probe')
})

describe.each([true, false])('kills after rolling restarts (polled: %s)', (isPolled) => {
  const after = (planned: string[], kills: number) =>
    inTurn([...planned, ...Array(kills).fill('m2')]).map((one, index) => ({
      ...one,
      isKilled: index >= planned.length,
    }))

  it.each([[three], [thrice(three)]])('count without the planned restarts of %j', async (planned) => {
    expect(await pages(after(planned, 2), { isPolled })).toMatchObject([{ kind: 'member-crash' }])
    expect(await pages(after(planned, 3), { isPolled })).toMatchObject([
      { ...loop, summary: expect.stringContaining('m2 went down 3 times') },
    ])
  })
})

it.each([true, false])(
  'a scraped member may be paused only if its port does not refuse (refuses: %s)',
  async (refuses) => {
    const options = { isPolled: false, hasLogs: false }
    const { cluster, to } = await store([{ member: 'm2', from: 60, to: 1_000 }], options)
    const labels = { member: 'm2', member_id: 'id-m2', reason: 'refused' }
    const samples = [{ metric: 'etcdscope_member_connect_error', labels, kind: 'gauge', spanMs: 0, value: 1 }]
    if (refuses)
      await db.writer.importSamples(
        cluster,
        [75, 90].map((seconds) => ({ atMs: at(seconds), samples })),
      )
    const scope = { reader: db.reader, nowMs: at(to), version: '' }
    const { items } = await db.incidents(scope, { cluster: cluster.name, from: '-1h', to: 'now' })
    expect(items[0].causes[0].kind).toBe('member-down')
    expect(JSON.stringify(items[0].causes[0]).includes('paused')).toBe(!refuses)
  },
)

it('clean restarts of a majority at once are a loop', async () => {
  const restarts = [60, 120, 180].flatMap((from) => three.map((member) => ({ member, from, to: from + 5 })))
  expect(await pages(restarts)).toMatchObject([loop])
})

it('a follower that is killed notifies, even among rolling restarts, and no crash is claimed', async () => {
  const restarts = inTurn(['m0', 'm1', 'm2'])
  restarts[2].isKilled = true
  expect(await pages(restarts)).toMatchObject([{ title: 'm2 possibly crashed' }])
})

it.each<[string, Restart[], Options]>([
  ['kills in the log', inTurn(thrice(three)).map((one, index) => ({ ...one, isKilled: index > 0 })), {}],
  ['leaders that drop their connections', inTurn(thrice(three)), { hasLogs: false, transition: 'crash' }],
  ['no sign of a clean stop', inTurn(thrice(three)), { hasLogs: false, isPolled: false }],
])('restarts in turn with %s notify', async (_, restarts, options) => {
  const causes = await pages(restarts, options)
  expect(causes).toContainEqual(expect.objectContaining(loop))
  for (const { title, summary } of causes) expect(`${title} ${summary}`).not.toMatch(/crash/)
})

describe.each([true, false])('a stopped leader that is silent for 75 s (logs: %s)', (hasLogs) => {
  it('does not notify while it reboots', async () => {
    expect(await pages([{ member: 'm0', from: 60, to: 1_000 }], { hasLogs, to: 135 })).toEqual([])
  })

  it('notifies if etcd has been running again for most of that time', async () => {
    expect(await pages([{ member: 'm0', from: 60, start: 80, to: 1_000 }], { hasLogs, to: 135 })).toMatchObject([
      { kind: 'member-down', title: 'm0 is possibly unreachable for clients' },
    ])
  })
})

it.each([
  ['reboots in turn', inTurn(thrice(three), { apart: 80, down: 70 }), []],
  ['a member that stays away', inTurn(['m1'], { down: 1_000 }), ['etcdIncident', 'etcdQuorumAtRisk']],
])('the member rules that fire for %s', async (_, restarts, expected) => {
  const { cluster, to } = await store(restarts, { to: restarts.at(-1).from + 210 })
  const rules = new ClusterRules(cluster, openClusterView(db.reader, cluster), [])
  const names = memberRules.map(({ rule }) => rule.name)
  rules.setRules(effectiveRules(builtInRules, []).filter(({ rule }) => names.includes(rule.name)))
  const fired = new Set<string>()
  for (let seconds = 50; seconds <= to; seconds += 10) {
    if (seconds % 30 === 0) await db.analyze({ reader: db.reader, nowMs: at(seconds) }, cluster.name)
    const cycle = await rules.evaluateCycle({ nowMs: at(seconds), maxStepMs: 30_000, signal: AbortSignal.any([]) }, 0)
    cycle.commit()
    for (const alert of cycle.alerts) if (alert.phase === 'firing') fired.add(alert.rule)
  }
  expect([...fired].sort()).toEqual(expected)
})

it('a missing shutdown line counts only for a process that logged at the level info', async () => {
  expect(await pages(inTurn(['m1', 'm2']), { startsQuiet: true })).toEqual([])
  const [first, second] = inTurn(['m2', 'm2'], { apart: 120 })
  expect(await pages([first, { ...second, isKilled: true }], { startsQuiet: true })).toMatchObject([
    { title: 'm2 possibly crashed' },
  ])
})

it.each([
  [true, []],
  [false, ['info']],
])('restarts in turn, with logs: %s, leave the incidents %j', async (hasLogs, expected) => {
  const { cluster, to } = await store(inTurn(thrice(three.toReversed())), { hasLogs })
  const { items } = await db.incidents(
    { reader: db.reader, nowMs: at(to), version: '' },
    { cluster: cluster.name, from: '-1h', to: 'now' },
  )
  expect(items.map(({ severity }) => severity)).toEqual(expected)
})

describe('the exit that a Pod reports', () => {
  const killed = (...members: string[]) => inTurn(members).map((one) => ({ ...one, isKilled: true }))
  const exit = { exitCode: 137, reason: 'OOMKilled' }

  it.each([{}, { hasLogs: false }, { isPolled: false }])('is an observation with %j', async (options) => {
    expect(await pages(killed('m2', 'm2'), { ...options, exit })).toMatchObject([
      {
        title: 'm2 was killed twice for lack of memory (exit code 137)',
        fact: { kind: 'pod-exit' },
        check: null,
        nextStep: expect.stringContaining('memory limit of m2'),
      },
    ])
  })

  it.each([
    [{ reason: 'Error' }, ['m2 exited with code 137']],
    [{ reason: 'Completed', exitCode: 0 }, []],
    [{ secondsEarlier: 50 }, ['m2 possibly crashed']],
    [{ namespace: 'shop' }, ['m2 possibly crashed']],
    [{ container: 'metrics' }, ['m2 possibly crashed']],
  ])('with %j gives %j', async (fields, titles) => {
    expect((await pages(killed('m2'), { exit: { ...exit, ...fields } })).map(({ title }) => title)).toEqual(titles)
  })
})
