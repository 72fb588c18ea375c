// @module-tag slow

import { describe, expect, it } from 'vitest'
import { causeHref } from '@/lib/contract/plain'
import { backup, hourMs, minuteMs, played, server, startMs, status } from '../../support/history/playedRuns'
import { fakeChannel, notifyFixture } from '../alerts/notify/notifyFixture'

describe('a failed run', () => {
  it('is one problem, and fires once after 16 minutes', async () => {
    const { transitions, shape, problems } = await played((script) => backup(script, 'PartiallyFailed'))
    expect(shape).toEqual(['firing daily'])
    const [{ atMs, alert }] = transitions
    expect(Math.floor((atMs - startMs) / minuteMs)).toBe(17)
    expect(alert.annotations.reminders).toBe('false')
    expect(causeHref('prod', alert).href).toContain('daily-20270101000001')
    expect(await problems()).toHaveLength(1)
  })

  it.each([false, true])('stays in the past after the later run is pruned (restarts: %s)', async (restarts) => {
    const play = (script) => [backup(script, 'Failed'), script.remove(backup(script, 'Completed'))]
    const { shape, problems } = await played(play, { restarts })
    expect([shape, await problems()]).toEqual([[], []])
  })

  it('is in the past if a later run had succeeded before recording began', async () => {
    const setup = (script) => [backup(script, 'PartiallyFailed'), backup(script, 'Completed')]
    const { shape, problems } = await played(() => {}, { setup })
    expect([shape, await problems()]).toEqual([[], []])
  })

  it('is not ended by another schedule, or by a run without a result', async () => {
    const play = (script) => [
      backup(script, 'Failed'),
      backup(script, 'Completed', { schedule: 'weekly' }),
      backup(script, 'Abandoned'),
    ]
    expect((await played(play)).shape).toEqual(['firing daily'])
  })
})

it.each([false, true])('keeps one alert for a schedule that keeps failing (restarts: %s)', async (restarts) => {
  const play = (script) => {
    // Only the newest run is kept, so none is ever 15 minutes old.
    let previous = backup(script, 'Failed')
    for (let runs = 0; runs < 8; runs++) {
      const next = backup(script, 'Failed')
      script.remove(previous)
      previous = next
    }
    backup(script, 'Completed')
  }
  const { shape, transitions } = await played(play, { restarts })
  expect(shape).toEqual(['firing daily', 'resolved daily'])
  expect(transitions[0].alert.annotations.reminders).toBeUndefined()
})

it('lets a run work for hours, but not forever', async () => {
  const running = (tookMs) => played((script) => backup(script, 'Completed', { tookMs }), { stepMs: 10 * minuteMs })
  expect((await running(5 * hourMs)).shape).toEqual([])
  expect((await running(7 * hourMs)).shape).toEqual(['firing daily', 'resolved daily'])
})

it('does not take a long-lived object with the phase Succeeded for a run', async () => {
  const version = { apiVersion: 'example.com/v1', kind: 'Version', spec: {} }
  const play = (script) => {
    script.create(
      '/registry/example.com/versions/ops/op.v1.2.3',
      { ...version, status: { phase: 'Succeeded' } },
      server,
    )
    script.create(
      '/registry/example.com/versions/ops/op.v1.2.4',
      { ...version, status: { phase: 'Installing' } },
      server,
    )
  }
  const { shape, request } = await played(play)
  expect(shape).toEqual(['firing op.v1.2.4'])
  expect((await request('workloads', { runs: 'grouped' })).healthCounts.total).toBe(2)
})

it("follows Longhorn's conventions", async () => {
  const create = (script, kind, parts) =>
    script.create(
      `/registry/longhorn.io/${kind.toLowerCase()}s/ops/${kind}`,
      { apiVersion: 'longhorn.io/v1beta2', kind, ...parts },
      server,
    )
  const conditions = [{ type: 'Unavailable', status: 'True', reason: 'Unavailable' }]
  const play = (script) => {
    create(script, 'BackupTarget', { spec: { backupTargetURL: '' }, status: { available: false, conditions } })
    create(script, 'Volume', { spec: {}, status: { state: 'detached', robustness: 'faulted' } })
  }
  expect((await played(play)).shape).toEqual(['firing Volume'])
})

describe('a CronJob', () => {
  const cron = '/registry/cronjobs/ops/report'
  const controller = { manager: 'kube-controller-manager' }
  const runs =
    (results: string[], spec = {}) =>
    (script) => {
      script.create(cron, { apiVersion: 'batch/v1', kind: 'CronJob', spec: { schedule: '0 0 1 6 *', ...spec } }, server)
      for (const [at, type] of results.entries()) {
        const name = `report-2997953${at}`
        const conditions = [{ type, status: 'True', lastTransitionTime: script.time() }]
        const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: script.ownedBy(cron), spec: {} }
        script.create(
          `/registry/jobs/ops/${name}`,
          { ...job, status: { startTime: script.time(), conditions } },
          controller,
        )
        const pod = { apiVersion: 'v1', kind: 'Pod', metadata: script.ownedBy(`/registry/jobs/ops/${name}`) }
        const phase = type === 'Failed' ? 'Failed' : 'Succeeded'
        script.create(
          `/registry/pods/ops/${name}-x7k2p`,
          { ...pod, spec: { restartPolicy: 'Never' }, status: { phase } },
          controller,
        )
        script.atMs += minuteMs
      }
    }

  it.each([
    ['its time to live', { jobTemplate: { spec: { ttlSecondsAfterFinished: 60 } } }],
    ['a user', {}],
  ])('fails until its next success, if its failed Job is deleted by %s', async (_name, spec) => {
    const play = (script) => {
      runs(['Failed'], spec)(script)
      const [job, pod] = ['/registry/jobs/ops/report-29979530', '/registry/pods/ops/report-29979530-x7k2p']
      const failed = script.get(job)
      for (const key of [job, pod]) script.remove(key)
      script.atMs += 30 * minuteMs
      const conditions = [{ type: 'Complete', status: 'True', lastTransitionTime: script.time() }]
      script.create('/registry/jobs/ops/report-29979560', { ...failed, status: { conditions } }, controller)
    }
    expect((await played(play, { forMs: 3 * minuteMs, restarts: true })).shape).toEqual([
      'firing report',
      'resolved report',
    ])
  })

  it('loses the finding of a failed run when a later one completes', async () => {
    const kindsOf = async (results) =>
      (await (await played(runs(results), { forMs: minuteMs })).request('workloads')).items[0].insights.map(
        ({ kind }) => kind,
      )
    expect(await kindsOf(['Complete', 'Failed'])).toEqual(['PodsFailed', 'CronJobFailing'])
    expect(await kindsOf(['Failed', 'Complete'])).toEqual([])
  })

  it.each([
    [['Complete', 'Failed'], 'false'],
    [['Failed', 'Failed'], undefined],
  ])('with the runs %j has reminders: %s', async (results, reminders) => {
    const { transitions } = await played(runs(results))
    expect(transitions.map(({ alert }) => alert.annotations.reminders)).toEqual([reminders])
  })
})

it('sends no reminder for one failed run, until the next one fails too', async () => {
  const fixture = await notifyFixture([fakeChannel('hook', { repeatIntervalMs: 10 * minuteMs })])
  fixture.start()
  await fixture.alert('daily', 'firing', { annotations: { reminders: 'false' } })
  await fixture.clock.advance(35 * minuteMs)
  const reasons = () => fixture.received.map(({ notification }) => notification.reason)
  expect(reasons()).toEqual(['firing'])
  await fixture.refresh('daily', { annotations: {} })
  await fixture.clock.advance(5 * minuteMs)
  expect(reasons()).toEqual(['firing', 'repeat'])
})

describe('a container without a readiness probe', () => {
  /** The kubelet restarts it at once, then after 10 seconds, and then doubles that up to 5 minutes. */
  const crashing = (runSeconds: number[], crashes: number) => (script) => {
    const key = '/registry/pods/ops/api'
    script.create(key, { apiVersion: 'v1', kind: 'Pod', spec: { restartPolicy: 'Always' } }, server)
    const other = '/registry/services/specs/ops/other'
    script.create(other, { apiVersion: 'v1', kind: 'Service', spec: {} }, server)
    const report = (ready: boolean, container: object) => {
      const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: script.time() }]
      const containerStatuses = [{ name: 'api', ready, ...container }]
      script.patch(key, { status: { phase: 'Running', conditions, containerStatuses } }, status)
    }
    /** Health that changes with time is recorded at the next write of any workload. */
    const wait = (seconds: number) => {
      for (const untilMs = script.atMs + seconds * 1000; script.atMs < untilMs; script.atMs += 5_000)
        script.patch(other, { status: { message: `${script.atMs}` } }, status)
    }
    let lastState = {}
    for (let restartCount = 0; ; restartCount++) {
      const startedAt = script.time()
      report(true, { restartCount, lastState, state: { running: { startedAt } } })
      wait(restartCount === crashes ? 1_200 : runSeconds[restartCount % runSeconds.length])
      if (restartCount === crashes) return
      lastState = { terminated: { reason: 'OOMKilled', exitCode: 137, startedAt, finishedAt: script.time() } }
      if (restartCount === 0) continue
      report(false, { restartCount, lastState, state: { waiting: { reason: 'CrashLoopBackOff' } } })
      wait(Math.min(300, 5 * 2 ** restartCount))
    }
  }

  it.each([false, true])(
    'alerts once within 20 minutes if its run times are uneven (restarts: %s)',
    async (restarts) => {
      const { shape, transitions } = await played(crashing([25, 90, 40, 120], 12), { forMs: 0, restarts })
      expect(shape).toEqual(['firing api', 'resolved api'])
      expect(transitions[0].atMs - startMs).toBeLessThanOrEqual(20 * minuteMs)
    },
  )

  it('does not alert after two restarts at its start and one more eight minutes later', async () => {
    expect((await played(crashing([5, 5, 480], 3), { forMs: 0 })).shape).toEqual([])
  })

  it('does not alert if it only crashes for some minutes at its start', async () => {
    expect((await played(crashing([5], 6), { forMs: 0 })).shape).toEqual([])
  })
})
