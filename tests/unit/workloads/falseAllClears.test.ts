// @module-tag slow

import { describe, expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { workloadUnconvergedSeconds } from '@/lib/alerts/evaluation/states/workloadStates'
import { brokenRecording } from '../../support/history/operatorRecording'
import { hourMs, minuteMs, played, startMs, status } from '../../support/history/playedRuns'
import { replayedCluster } from '../../support/history/replayedCluster'
import { createCronJob, finishJob, playSchedules, startJob } from '../../support/history/scheduledRuns'

const rules = builtInRules.filter(({ name }) => name.startsWith('Workload'))
const timeAt = (time: string) => Date.parse(`2027-01-02T${time}Z`)
const itemAt = async (cluster, name: string, atMs: number) =>
  (await cluster.request('workloads', { at: new Date(atMs).toISOString() })).items.find((item) => item.name === name)
const stateAt = async (cluster, name: string, atMs: number) => {
  const { health, healthReason } = await itemAt(cluster, name, atMs)
  return [health, healthReason].join(' ').trim()
}

describe('a run that keeps failing', () => {
  it('is measured after every revision, also if the next ones are committed during the evaluation', async () => {
    const recording = brokenRecording(/nosecret/)
    const { reader, cluster, runUntil } = await replayedCluster({ ...recording, rules: [] })
    await runUntil(recording.endMs, 5 * minuteMs)
    const row = await reader.cluster('prod')
    const writes = recording.writes.filter(({ atMs }) => atMs > timeAt('11:16:00'))
    const missed: number[] = []
    for (const { revision, atMs } of writes) {
      const earlier = { ...row, epochs: [{ ...row.epochs[0], storedRevision: BigInt(revision) }] }
      const behind = Object.assign(Object.create(reader), { cluster: async () => earlier })
      const nowMs = atMs + 500
      const measure = await workloadUnconvergedSeconds.read(behind, cluster, {
        fromMs: nowMs,
        toMs: nowMs,
        isNow: true,
      })
      if (!measure({ nowMs }).some(({ value }) => value > 900)) missed.push(revision)
    }
    expect(writes.length).toBeGreaterThan(30)
    expect(missed).toEqual([])
  })

  /** The Job controller deletes the Pod, and adds `Failed` only once the Pod is gone. */
  function crashUntil(end: 'Failed' | 'replaced' | 'repaired', isScheduled: boolean) {
    return (script) => {
      if (isScheduled) createCronJob(script, 'backup', { schedule: '0 0 1 6 *' })
      const owner = isScheduled ? script.ownedBy('/registry/cronjobs/ops/backup') : {}
      const jobKey = startJob(script, isScheduled ? 'backup-101' : 'backup', {}, owner)
      const addPod = (name: string, phase: string, container: object, conditions: object[] = []) => {
        const key = `/registry/pods/ops/${name}`
        const spec = { nodeName: 'n1', restartPolicy: 'OnFailure', containers: [{ name: 'main' }] }
        script.create(key, { apiVersion: 'v1', kind: 'Pod', metadata: script.ownedBy(jobKey), spec }, status)
        script.patch(
          key,
          { status: { phase, conditions, containerStatuses: [{ name: 'main', ...container }] } },
          status,
        )
        return key
      }
      const podKey = addPod('backup-x7k2p', 'Running', {
        restartCount: 5,
        state: { waiting: { reason: 'CrashLoopBackOff' } },
      })
      script.atMs += 20 * minuteMs
      script.patch(podKey, { metadata: { deletionTimestamp: script.time() } }, status)
      script.atMs += minuteMs
      script.remove(podKey)
      script.atMs += 50_000
      if (end === 'Failed') finishJob(script, jobKey, 'Failed')
      else if (end === 'replaced')
        addPod('backup-b8m4q', 'Pending', { state: { waiting: { reason: 'ContainerCreating' } } })
      else
        addPod('backup-b8m4q', 'Running', { ready: true, state: { running: {} } }, [{ type: 'Ready', status: 'True' }])
    }
  }

  it.each([true, false])('stays one alert between its last Pod and its result (scheduled: %s)', async (isScheduled) => {
    const options = { forMs: 3 * minuteMs, stepMs: 20_000, restarts: true }
    expect((await played(crashUntil('Failed', isScheduled), options)).shape).toEqual(['firing backup'])
    expect((await played(crashUntil('replaced', isScheduled), options)).shape).toEqual(['firing backup'])
    const repaired = await played(crashUntil('repaired', isScheduled), options)
    expect(repaired.shape).toEqual(['firing backup', 'resolved backup'])
  })
})

describe('a Certificate', () => {
  it('is Degraded, a problem and an alert from its expiry, although nothing is written', async () => {
    const recording = brokenRecording(/certificates\/pki\/(edge|short|ca)$/)
    const cluster = await replayedCluster({ ...recording, rules })
    await cluster.runUntil(timeAt('11:35:00'), minuteMs)
    const statesAt = (name: string, ...times: string[]) =>
      Promise.all(times.map((time) => stateAt(cluster, name, timeAt(time))))
    expect(await statesAt('edge', '11:15:52', '11:15:54')).toEqual(['Healthy', 'Degraded CertificateExpired'])
    expect(await statesAt('short', '11:12:36', '11:12:38')).toEqual([
      'Progressing Renewing',
      'Degraded CertificateExpired',
    ])
    expect(await statesAt('ca', '11:34:00')).toEqual(['Healthy'])
    expect((await cluster.problems()).map(({ summary, since }) => [summary, since]).sort()).toEqual([
      ['Certificate edge has expired (namespace pki)', '2027-01-02T11:15:53.000Z'],
      ['Certificate short has expired (namespace pki)', '2027-01-02T11:12:37.000Z'],
    ])
    expect((await cluster.fired()).map(({ annotations }) => annotations.description)).toEqual([
      expect.stringMatching(/^The certificate expired .*11:12:37/),
      expect.stringMatching(/^The certificate expired .*11:15:53/),
    ])
  })

  it('is not green once its renewal is overdue, and is green again when it is renewed', async () => {
    const key = '/registry/cert-manager.io/certificates/ops/web'
    const issue = (script) => {
      const after = (hours: number) => new Date(script.atMs + hours * hourMs).toISOString()
      const conditions = [{ type: 'Ready', status: 'True', reason: 'Ready' }]
      script.patch(key, { status: { conditions, renewalTime: after(2), notAfter: after(4) } }, status)
    }
    const play = (script) => {
      script.create(key, { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', spec: {} }, status)
      issue(script)
      script.atMs += 3 * hourMs
      issue(script)
    }
    const cluster = await played(play, { forMs: 1.8 * hourMs, stepMs: 10 * minuteMs, restarts: true })
    const states = [2.1, 2.5, 4.5].map((hours) => stateAt(cluster, 'web', startMs + hours * hourMs))
    expect(await Promise.all(states)).toEqual(['Healthy', 'Unknown RenewalOverdue', 'Healthy'])
    expect(cluster.shape).toEqual([])
  })
})

describe('a CronJob', () => {
  it('is not green once it has skipped a run for an unfinished one, and does not notify for that', async () => {
    const fates = ['succeeds', 'hangs'] as const
    const play = (script) =>
      playSchedules(script, [{ name: 'backup', minute: 1, policy: 'Forbid', workMinutes: 5, fates }], 5)
    const cluster = await played(play, { forMs: 0, stepMs: 20 * minuteMs })
    expect(await stateAt(cluster, 'backup', startMs + 2 * hourMs)).toBe('Healthy')
    expect(await itemAt(cluster, 'backup', startMs + 2.1 * hourMs)).toMatchObject({
      health: 'Unknown',
      healthReason: 'CronJobBlocked',
      healthMessage: expect.stringContaining('skipped'),
    })
    const { healthCounts } = await cluster.request('workloads')
    const summary = await cluster.request('workloadSummary', { from: new Date(startMs).toISOString() })
    for (const counts of [healthCounts, summary.cluster.healthCounts])
      expect(counts).toMatchObject({ Healthy: 0, Degraded: 0, Unknown: 1 })
    expect([cluster.shape, await cluster.problems()]).toEqual([[], []])
  })

  it('is judged like the real ones that hang, can never run, or have not run yet', async () => {
    const recording = brokenRecording(/hang|feb31|nightly-new/)
    const cluster = await replayedCluster({ ...recording, rules })
    await cluster.runUntil(recording.endMs, minuteMs)
    const states = ['hang', 'feb31', 'nightly-new'].map((name) => stateAt(cluster, name, recording.endMs))
    expect(await Promise.all(states)).toEqual([
      'Unknown CronJobBlocked',
      'Degraded CronJobMissed',
      'Unknown NoSuccessYet',
    ])
    expect((await cluster.problems()).map(({ summary }) => summary)).toEqual([
      'CronJob feb31 has a schedule that never starts a run (namespace backup)',
    ])
    expect((await cluster.fired()).map(({ annotations }) => annotations.description)).toEqual([
      'The schedule 0 2 31 2 * names no date that exists, so no Job starts',
    ])
  })

  it.each([
    [{ schedule: '0 0 31 4,6 *' }, 'Degraded'],
    [{ schedule: '0 0 30 feb ?', timeZone: 'Europe/Berlin' }, 'Degraded'],
    [{ schedule: '0 0 31 2 *', suspend: true }, 'Suspended'],
    [{ schedule: '0 0 29 2 *' }, 'Unknown'],
    [{ schedule: '0 0 31 2,3 *' }, 'Unknown'],
    // With a weekday, either field may match.
    [{ schedule: '0 0 31 2 mon' }, 'Unknown'],
  ])('with %j is %s before its first run', async (spec, health) => {
    const cluster = await played((script) => createCronJob(script, 'backup', spec), { forMs: 2 * minuteMs })
    expect((await itemAt(cluster, 'backup', cluster.nowMs())).health).toBe(health)
  })

  it('does not inherit the success of a deleted one at a restart', async () => {
    const key = '/registry/cronjobs/ops/backup'
    const play = (script) => {
      createCronJob(script, 'backup', { schedule: '0 0 1 6 *' })
      const jobKey = startJob(script, 'backup-101', {}, script.ownedBy(key))
      finishJob(script, jobKey, 'Complete')
      for (const gone of [jobKey, key]) script.remove(gone)
      createCronJob(script, 'backup', { schedule: '0 0 1 6 *' })
      script.atMs += 3 * minuteMs
      script.patch(key, { spec: { schedule: '0 0 2 6 *' } }, status)
    }
    const cluster = await played(play, { forMs: 2 * minuteMs, restarts: true })
    expect(await stateAt(cluster, 'backup', cluster.nowMs())).toBe('Unknown NoSuccessYet')
  })

  it.each([undefined, 0])('is green from its first success (time to live: %s)', async (ttlSeconds) => {
    const schedule = { name: 'backup', minute: 10, policy: 'Allow', workMinutes: 10, ttlSeconds, fates: ['succeeds'] }
    const cluster = await played((script) => playSchedules(script, [schedule], 1.3), {
      forMs: 0,
      stepMs: 5 * minuteMs,
      restarts: true,
    })
    const states = [5, 15, 25, 75].map((minutes) => stateAt(cluster, 'backup', startMs + minutes * minuteMs))
    expect(await Promise.all(states)).toEqual(['Unknown NoSuccessYet', 'Unknown NoSuccessYet', 'Healthy', 'Healthy'])
  })
})

describe('the timeline of a Certificate that expires after an hour', () => {
  function issue(script, name: string, hours: number, isNew = true) {
    const key = `/registry/cert-manager.io/certificates/ops/${name}`
    if (isNew) script.create(key, { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', spec: {} }, status)
    const conditions = [{ type: 'Ready', status: 'True', reason: 'Ready' }]
    script.patch(key, { status: { conditions, notAfter: new Date(startMs + hours * hourMs).toISOString() } }, status)
  }
  const minutesOf = (time: string | number) => Math.round((new Date(time).getTime() - startMs) / minuteMs)
  const changesOf = (steps) =>
    steps
      .filter((step, at) => minutesOf(step.at ?? step.t) > 0 && step.health !== steps[at - 1]?.health)
      .map((step) => `${step.health} ${minutesOf(step.at ?? step.t)}`)

  it.each([
    ['nothing is written afterwards', 'other', 30, ['Degraded 60']],
    ['another workload is written later', 'other', 90, ['Degraded 60']],
    ['its renewal is the next write', 'web', 90, ['Degraded 60', 'Healthy 90']],
    ['it is renewed in time', 'web', 30, []],
  ])('is right if %s', async (_, name, minutes, expected) => {
    const play = (script) => {
      issue(script, 'web', 1)
      script.atMs += minutes * minuteMs
      script.create('/registry/leases/ops/lock', { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' }, status)
      issue(script, name, 24, name !== 'web')
    }
    const cluster = await played(play, { forMs: hourMs, stepMs: 10 * minuteMs })
    const from = new Date(startMs).toISOString()
    const { timeline } = await cluster.request('workload', { kind: 'Certificate', namespace: 'ops', name: 'web', from })
    expect(changesOf(timeline)).toEqual(expected)
    const { items } = await cluster.request('workloads', { from })
    expect(changesOf(items.find((item) => item.name === 'web').steps)).toEqual(expected)
    const spans = (await cluster.request('workloadLanes', { from })).items.flatMap((lane) => lane.spans)
    const degraded = spans.filter(({ health }) => health === 'Degraded')
    expect(degraded.map((span) => `Degraded ${minutesOf(span.from)}`)).toEqual(expected.slice(0, 1))
    const { unhealthy } = (await cluster.request('workloadSummary', { from })).cluster
    expect(unhealthy.findLast(([atMs]) => minutesOf(atMs) <= 70)?.[1] ?? 0).toBe(degraded.length)
  })

  const key = '/registry/cert-manager.io/certificates/ops/web'
  const failure = { conditions: [{ type: 'Ready', status: 'False', reason: 'Failed' }] }
  const nextWrites = {
    renewal: (script) => issue(script, 'web', 24, false),
    deletion: (script) => script.remove(key),
    failure: (script) => script.patch(key, { status: failure }, status),
  }

  it.each([
    ['renewal', 90, 0, [[60, 90]]],
    ['renewal', 90, 75, [[75, 90]]],
    ['renewal', 90, 100, []],
    ['renewal', 30, 0, []],
    ['deletion', 90, 0, [[60, 90]]],
    ['deletion', 30, 0, []],
    ['failure', 90, 0, [[60, 120]]],
  ])('is charted if its %s at minute %i is the only write to etcd, from minute %i', async (write, at, start, spans) => {
    const play = (script) => {
      issue(script, 'web', 1)
      script.atMs += at * minuteMs
      nextWrites[write](script)
    }
    const cluster = await played(play, { forMs: 2 * hourMs, stepMs: 10 * minuteMs })
    const [from, to] = [start, 120].map((minutes) => new Date(startMs + minutes * minuteMs).toISOString())
    const { items } = await cluster.request('workloadLanes', { from, to })
    const degraded = items.flatMap((lane) => lane.spans).filter(({ health }) => health === 'Degraded')
    expect(degraded.map((span) => [minutesOf(span.from), minutesOf(span.to)])).toEqual(spans)
    const { unhealthy } = (await cluster.request('workloadSummary', { from, to })).cluster
    for (let minute = start + 1; minute < 120; minute += 5) {
      const count = unhealthy.findLast(([atMs]) => minutesOf(atMs) <= minute)?.[1]
      expect(count, `minute ${minute}`).toBe(spans.filter(([first, last]) => first <= minute && minute < last).length)
    }
  })

  it('is Healthy before its expiry, although the last write before its renewal was made then', async () => {
    const play = (script) => {
      issue(script, 'web', 1)
      script.atMs += 30 * minuteMs
      script.create('/registry/leases/ops/lock', { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' }, status)
      script.atMs += hourMs
      nextWrites.renewal(script)
    }
    const cluster = await played(play, { forMs: hourMs, stepMs: 10 * minuteMs })
    const states = [45, 75, 105].map((minutes) => stateAt(cluster, 'web', startMs + minutes * minuteMs))
    expect(await Promise.all(states)).toEqual(['Healthy', 'Degraded CertificateExpired', 'Healthy'])
  })
})
