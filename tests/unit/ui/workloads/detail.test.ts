import { describe, expect, it } from 'vitest'
import { timeScale } from '@/app/_charts/xScale'
import { prepareOwnership, withoutDeleted } from '@/app/_screens/workloads/workload/prepareOwnership'
import { phasesOf, preparePodLanes, sortPods } from '@/app/_screens/workloads/workload/preparePodLanes'
import {
  compareWithUsual,
  describeConvergeHistory,
  failureGroups,
  rolloutBar,
  rolloutDurationMs,
  rolloutTone,
  summarizeFailures,
} from '@/app/_screens/workloads/workload/prepareRollouts'
import {
  emptyBands,
  endpointSeries,
  generationOf,
  replicaSeries,
  rolloutMarks,
  statusBands,
} from '@/app/_screens/workloads/workload/prepareTimeline'
import { workloadHeadline } from '@/app/_screens/workloads/workload/workloadHeadline'
import type { OwnedObject, WorkloadResponse, WorkloadService } from '@/lib/contract'
import { ago, END_MS, item, MINUTE_MS, pod, rollout, unhealthyItem, workloadResponse } from '../workloadFixtures'

const step = (minutes: number, change: Partial<WorkloadResponse['timeline'][number]> = {}) => ({
  revision: '1',
  at: ago(minutes * MINUTE_MS),
  desired: 4,
  current: 4,
  updated: 4,
  ready: 4,
  available: 4,
  status: 'Current' as const,
  health: 'Healthy' as const,
  reason: null,
  generation: '1',
  observedGeneration: '1',
  ...change,
})

describe('workload headline', () => {
  const headline = (change: Partial<WorkloadResponse>, live = true) =>
    workloadHeadline({ workload: workloadResponse(change), endMs: END_MS, live, nowMs: END_MS })

  it('says that a healthy workload has a problem outside its own Pods', () => {
    const workload = workloadResponse({ current: unhealthyItem('checkout', 'Healthy') })
    const symptom = { reason: 'Detached', summary: 'its Service is empty', revision: '7', since: '' }
    expect(workloadHeadline({ workload, endMs: END_MS, live: true, nowMs: END_MS, symptom })).toMatchObject({
      tone: 'warn',
      sentence: 'Healthy, but its Service is empty',
      reasons: expect.stringContaining('The health status does not cover this problem'),
    })
  })

  it.each([
    [
      'a slow rollout with its reason and usual duration',
      unhealthyItem('checkout', 'Progressing', { healthMessage: 'Available: 4/6' }),
      'warn',
      'Progressing for 12 min: Available: 4/6',
      '4 of 6 available. Usually converges in 48 s.',
    ],
    [
      'a reason once, if the message only spells it out',
      unhealthyItem('checkout', 'Degraded', {
        healthReason: 'ProgressDeadlineExceeded',
        healthMessage: 'Progress deadline exceeded',
      }),
      'critical',
      'Degraded for 12 min: ProgressDeadlineExceeded',
      '4 of 6 available. Usually converges in 48 s.',
    ],
    ['a healthy workload', item('checkout'), 'ok', 'Healthy for 1 h: 6 of 6 available', 'Usually converges in 48 s.'],
    [
      'a kind without replicas',
      item('orders', { desired: null, current: null, ready: null, available: null, usualConvergeMs: null }),
      'ok',
      'Healthy for 1 h',
      '',
    ],
  ] as const)('describes %s', (_, current, tone, sentence, reasons) => {
    expect(headline({ current })).toEqual({ tone, sentence, reasons })
  })

  it('states the time for a past state', () => {
    expect(headline({ current: item('a') }, false).reasons).toMatch(/^As it was at \d\d:\d\d:\d\d\. /)
  })

  it('states when a workload was deleted', () => {
    expect(headline({ current: null, deletedAt: ago(0) }).sentence).toMatch(/^Deleted at/)
    expect(headline({ current: null, deletedAt: null }).sentence).toBe('It did not exist at this time')
  })
})

describe('workload chart', () => {
  it('omits counts that the kind does not have', () => {
    const timeline = [step(10, { updated: null }), step(5, { updated: null })]
    expect(replicaSeries(workloadResponse({ timeline })).map(({ id }) => id)).toEqual(['desired', 'ready', 'available'])
  })

  it('draws the most informative count of the kind as the solid line', () => {
    const styles = (change: Parameters<typeof step>[1]) =>
      replicaSeries(workloadResponse({ timeline: [step(10, change)] })).map(({ id, style }) => `${id} ${style}`)
    expect(styles({ updated: null })).toEqual(['desired dashed', 'ready dashed', 'available solid'])
    expect(styles({ updated: null, available: null })).toEqual(['desired dashed', 'ready solid'])
  })

  it('ends the lines at the deletion', () => {
    const deletedAt = ago(MINUTE_MS)
    const [desired] = replicaSeries(workloadResponse({ timeline: [step(10)], deletedAt }))
    expect(desired?.points).toEqual([
      [END_MS - 10 * MINUTE_MS, 4],
      [END_MS - MINUTE_MS, null],
    ])
  })

  it('shades unconverged intervals and labels degraded ones', () => {
    const timeline = [step(10), step(8, { health: 'Progressing' }), step(4, { health: 'Degraded' }), step(2)]
    expect(statusBands(timeline, END_MS).map(({ tone, label }) => [tone, label])).toEqual([
      ['info', 'not converged'],
      ['critical', 'Degraded'],
    ])
  })

  it('does not shade intervals in which the workload was deleted or not recorded', () => {
    const gone = { status: 'Terminating' as const, health: 'Unknown', reason: 'Deleted' }
    const timeline = [step(8, gone), step(4, { status: 'Unknown', health: 'Unknown', reason: 'NotRecorded' }), step(2)]
    expect(statusBands(timeline, END_MS)).toEqual([])
  })

  it('has a mark for each rollout that identifies its generation', () => {
    const [mark] = rolloutMarks([rollout('42', { outcome: 'converged', convergedMs: 48_000 })])
    expect(mark?.label).toMatch(/generation 42.*image 2\.32\.0, converged in 48 s/)
    expect(mark === undefined ? null : generationOf(mark)).toBe('42')
    expect(generationOf({ id: 'leader-9' })).toBeNull()
  })
})

describe('pod lanes', () => {
  const scale = timeScale({ fromMs: END_MS - 10 * MINUTE_MS, toMs: END_MS })
  const lanes = (pods: Parameters<typeof preparePodLanes>[0]['pods'], widthPx = 600) =>
    preparePodLanes({ pods, of: 'checkout', scale, widthPx, endMs: END_MS })
  const phaseInterval = (
    from: number,
    to: number | null,
    phase: 'ready' | 'waiting' | 'pending',
    reason: string | null = null,
  ) => ({
    from: ago(from * MINUTE_MS),
    to: to === null ? null : ago(to * MINUTE_MS),
    revision: '1',
    phase,
    reason,
  })

  it('lists existing pods first, then deleted ones with the most recent first', () => {
    const pods = [
      pod('gone-early', { to: ago(8 * MINUTE_MS) }),
      pod('young', { from: ago(MINUTE_MS) }),
      pod('gone-late', { to: ago(2 * MINUTE_MS) }),
      pod('old', { from: ago(60 * MINUTE_MS) }),
    ]
    expect(sortPods(pods).map(({ name }) => name)).toEqual(['old', 'young', 'gone-late', 'gone-early'])
  })

  it('clips phases to the range and extends the current one to its end', () => {
    const [lane] = lanes([
      pod('checkout-a', { stretches: [phaseInterval(20, 5, 'pending'), phaseInterval(5, null, 'ready')] }),
    ])
    expect(lane?.segments.map(({ from, to, phase }) => [from, to, phase])).toEqual([
      [0, 0.5, 'pending'],
      [0.5, 1, 'ready'],
    ])
    expect(lane?.shortName).toBe('a')
  })

  it('shows the worst of several phases in one pixel', () => {
    const briefPhases = [
      phaseInterval(5, 4.999, 'ready'),
      phaseInterval(4.999, 4.998, 'waiting', 'OOMKilled'),
      phaseInterval(4.998, 4.997, 'ready'),
    ]
    const [lane] = lanes([pod('a', { stretches: briefPhases })])
    expect(lane?.segments.map(({ phase, caption }) => [phase, caption])).toEqual([['waiting', 'OOMKilled']])
  })

  it.each([
    ['ready', pod('a'), 'ready', null],
    ['restarted', pod('a', { restarts: 6 }), '6 restarts', null],
    [
      'waiting after a crash',
      pod('a', { restarts: 1, stretches: [phaseInterval(5, null, 'waiting', 'CrashLoopBackOff')] }),
      '1 restart',
      'critical',
    ],
    ['still pending', pod('a', { stretches: [phaseInterval(5, null, 'pending')] }), 'pending', 'warn'],
    [
      'in the failed phase',
      pod('a', { stretches: [{ ...phaseInterval(5, null, 'waiting', 'Error'), phase: 'failed' }] }),
      'failed',
      'critical',
    ],
    ['gone', pod('a', { to: ago(0) }), 'gone', 'gone'],
    ['without any phase', pod('a', { stretches: [] }), 'unknown', 'warn'],
  ] as const)('labels the end of the lane for a pod that is %s', (_, one, end, endTone) => {
    expect(lanes([one])[0]).toMatchObject({ end, endTone })
  })

  it('lists only the phases that occur in the legend, in lifecycle order', () => {
    expect(
      phasesOf([pod('a', { stretches: [phaseInterval(5, 4, 'waiting'), phaseInterval(4, null, 'ready')] })]),
    ).toEqual(['ready', 'waiting'])
  })
})

describe('rollout duration', () => {
  const done = (convergedMs: number, ratio: number) => rollout('9', { outcome: 'converged', convergedMs, ratio })

  it.each([
    ['converged', done(52_000, 1.1), 52_000],
    [
      'ended without converging',
      rollout('9', { startedAt: ago(5 * MINUTE_MS), endedAt: ago(3 * MINUTE_MS), outcome: 'failed' }),
      2 * MINUTE_MS,
    ],
    ['still running', rollout('9', { startedAt: ago(4 * MINUTE_MS) }), 4 * MINUTE_MS],
  ] as const)('measures a rollout that is %s', (_, one, expected) => {
    expect(rolloutDurationMs(one, END_MS)).toBe(expected)
  })

  it.each([
    [done(52_000, 1.08), 'as usual, 48 s'],
    [done(730_000, 15.2), '15 times the usual 48 s'],
    [done(20_000, 0.4), 'faster than the usual 48 s'],
    [rollout('9', { ratio: null, usualMs: null }), null],
    [rollout('9', { ratio: 0.5, outcome: 'superseded' }), 'usually 48 s'],
    [rollout('9', { ratio: 1.3, outcome: 'superseded' }), 'usually 48 s'],
    [{ ...done(52_000, 1.08), cause: 'scale' }, 'as usual, 48 s for scaling'],
  ] as const)('describes the duration relative to the usual one', (one, text) => {
    expect(compareWithUsual(one)).toBe(text)
  })

  it('marks the usual duration on the bar and flags an overflow', () => {
    expect(rolloutBar(done(48_000, 1), 0, END_MS)).toEqual({ share: 0.4, usual: 0.4, over: false, tone: 'neutral' })
    expect(rolloutBar(done(480_000, 10), 0, END_MS)).toEqual({ share: 1, usual: 0.4, over: true, tone: 'warn' })
    expect(rolloutBar(rollout('1', { usualMs: null, startedAt: ago(1000) }), 2000, END_MS)).toMatchObject({
      share: 0.5,
      usual: null,
    })
  })

  it('summarizes all converged rollouts', () => {
    const text = (count: number, p50Ms: number | null) =>
      describeConvergeHistory({ count, p50Ms, p90Ms: p50Ms, p99Ms: p50Ms })
    expect([text(0, null), text(1, 1850), text(6, 4000)]).toEqual([
      'no completed rollouts',
      '1 completed rollout, in 1.85 s',
      '6 completed rollouts, median 4 s',
    ])
  })

  it('warns while a rollout runs longer than usual', () => {
    expect(rolloutTone(rollout('9', { startedAt: ago(30_000) }), END_MS)).toBe('progress')
    expect(rolloutTone(rollout('9', { startedAt: ago(300_000) }), END_MS)).toBe('warn')
    expect(rolloutTone(rollout('9', { outcome: 'failed' }), END_MS)).toBe('critical')
  })

  it('summarizes the failures of a rollout', () => {
    const failure = (reason: string) => ({ at: ago(0), revision: '1', object: 'Pod a', reason, message: null })
    const text = (...reasons: string[]) => summarizeFailures({ failures: reasons.map(failure) })
    expect(text()).toBeNull()
    expect(text('OOMKilled')).toBe('OOMKilled')
    expect(text('OOMKilled', 'OOMKilled')).toBe('OOMKilled, 2 times')
    expect(text('OOMKilled', 'BackOff', 'Evicted')).toBe('OOMKilled and 2 more')
  })
})

describe('rollout failures', () => {
  it('groups failures by reason and message, with the affected objects', () => {
    const failure = (object: string, reason: string, seconds: number, message: string | null = null) => ({
      at: ago(seconds * 1000),
      revision: '1',
      object,
      reason,
      message,
    })
    const failures = [
      failure('a', 'ErrImagePull', 9, 'no such tag'),
      failure('b', 'ErrImagePull', 8, 'no such tag'),
      failure('a', 'ErrImagePull', 7, 'no such tag'),
      failure('a', 'ErrImagePull', 6, 'another'),
      failure('w', 'ProgressDeadlineExceeded', 5),
    ]
    expect(failureGroups({ failures })).toEqual([
      { reason: 'ErrImagePull', message: 'no such tag', objects: ['a', 'b'], count: 3, firstAt: ago(9000) },
      { reason: 'ErrImagePull', message: 'another', objects: ['a'], count: 1, firstAt: ago(6000) },
      { reason: 'ProgressDeadlineExceeded', message: null, objects: ['w'], count: 1, firstAt: ago(5000) },
    ])
  })
})

describe('Service endpoints', () => {
  const service: WorkloadService = {
    namespace: 'shop',
    name: 'checkout',
    key: '/registry/services/specs/shop/checkout',
    type: 'ClusterIP',
    steps: [{ t: END_MS - MINUTE_MS, revision: '1', ready: 3, notReady: 0 }],
    emptied: [{ at: ago(MINUTE_MS), revision: '2', key: 'k', until: null, cause: null }],
  }

  it('draws a "not ready" line only if there are unready endpoints', () => {
    expect(endpointSeries(service).map(({ name }) => name)).toEqual(['ready'])
    const some = [...service.steps, { t: END_MS, revision: '2', ready: 2, notReady: 1 }]
    expect(endpointSeries({ ...service, steps: some }).map(({ name }) => name)).toEqual(['ready', 'not ready'])
  })

  it('shades the time without a ready endpoint, up to the end if it continues', () => {
    expect(emptyBands(service, END_MS)).toMatchObject([{ fromMs: END_MS - MINUTE_MS, toMs: END_MS, tone: 'critical' }])
  })
})

describe('ownership', () => {
  const object = (kind: string, name: string, of: string, change: Partial<OwnedObject> = {}): OwnedObject => ({
    kind,
    group: '',
    resource: kind.toLowerCase(),
    namespace: 'shop',
    name,
    key: `/${kind}/${name}`,
    relation: 'owned',
    of,
    from: ago(MINUTE_MS),
    to: null,
    status: 'Current',
    reason: null,
    ...change,
  })
  const root = workloadResponse().key
  const tree = (ownership: OwnedObject[]) => prepareOwnership(workloadResponse({ ownership }))
  const shape = (rows: ReturnType<typeof tree>) =>
    rows.map(({ depth, name, node }) => `${depth} ${name}${node === null ? '' : ` on ${node.name}`}`)

  it('lists owners above and dependents below, and a pod with its node', () => {
    const rows = tree([
      object('App', 'shop', root, { relation: 'owner' }),
      object('Team', 'payments', '/App/shop', { relation: 'owner' }),
      object('ReplicaSet', 'checkout-5d', root),
      object('Pod', 'checkout-5d-a', '/ReplicaSet/checkout-5d'),
      object('Node', 'node-1', '/Pod/checkout-5d-a', { relation: 'node' }),
      object('Service', 'checkout', root, { relation: 'service' }),
      object('EndpointSlice', 'checkout-x', '/Service/checkout', { relation: 'endpoints' }),
    ])
    expect(shape(rows)).toEqual([
      '0 payments',
      '1 shop',
      '2 checkout',
      '3 checkout-5d',
      '4 checkout-5d-a on node-1',
      '3 checkout',
      '4 checkout-x',
    ])
  })

  it('hides deleted objects and their descendants', () => {
    const rows = tree([
      object('ReplicaSet', 'new', root),
      object('Pod', 'new-a', '/ReplicaSet/new'),
      object('ReplicaSet', 'old', root, { to: ago(0) }),
      object('Pod', 'old-a', '/ReplicaSet/old'),
    ])
    expect(shape(withoutDeleted(rows))).toEqual(['0 checkout', '1 new', '2 new-a'])
  })

  it('terminates on cyclic owner references', () => {
    const rows = tree([
      object('A', 'a', root),
      object('B', 'b', '/A/a'),
      object('A', 'a', '/B/b'),
      object('X', 'x', root, { relation: 'owner' }),
      object('X', 'x', '/X/x', { relation: 'owner' }),
    ])
    expect(rows.length).toBeLessThan(20)
  })
})
