// @module-tag slow

import { describe, expect, test } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { EventFeeds } from '@/lib/alerts/engine/eventFeeds'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { evaluateRule, prepareRule } from '@/lib/alerts/evaluation/preparedRule'
import type { RuleState } from '@/lib/alerts/evaluation/ruleState'
import { maxStepOf } from '@/lib/alerts/evaluation/stateMachine'
import { type AlertRuleInput, alertRuleInput, hasAlertPerChange } from '@/lib/contract'
import type { StoreReader } from '@/lib/store'
import { changeRow } from '../../support/fakes/fakeReader'
import { seededRandom } from '../../support/generators/seededRandom'
import { testDatabase } from '../store/testDatabase'
import { atMinute, cluster, FakeHistory, gib, memberLabels, minute, minuteOf, start } from './fakeHistory'

const sizeRule: AlertRuleInput = alertRuleInput.parse({
  name: 'size',
  measure: { kind: 'metric', metric: 'etcd_mvcc_db_total_size_in_bytes', agg: 'last' },
  comparison: '>',
  thresholds: [{ severity: 'warning', value: 10, forMs: 2 * minute }],
  labels: { team: 'storage' },
})

async function run(reader: StoreReader, rule: AlertRuleInput, options: Partial<Parameters<typeof backtest>[0]> = {}) {
  return await backtest({
    reader,
    cluster,
    rule,
    fromMs: start,
    toMs: atMinute(60),
    intervalMs: minute,
    series: false,
    thresholds: [],
    elapsedMs: () => performance.now(),
    ...options,
  })
}

const historyWithSize = (value: (m: number) => number | null) =>
  new FakeHistory().gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels('a'), value)

describe('backtest', () => {
  test('returns null, not 0, for times before recording started', async () => {
    const record = new FakeHistory()
    Object.assign(record.record.clusters[0].epochs[0], { startedMs: atMinute(2) })
    const rule = { ...sizeRule, measure: { kind: 'state', state: 'leader-changes', windowMs: minute } }
    const { series } = await run(record.reader(), rule, { toMs: atMinute(3), series: true })
    expect(series?.[0]?.points.map(([, value]) => value)).toEqual([null, null, 0, 0])
  })

  test('counts all firings, although it lists only 5,000', async () => {
    const record = new FakeHistory()
    for (let member = 0; member < 170; member++) {
      record.gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels(`m${member}`), (m) => (m % 2 === 1 ? 11 : 1))
    }
    const rule = { ...sizeRule, thresholds: [{ severity: 'warning' as const, value: 10, forMs: 0 }] }
    const result = await run(record.reader(), rule, { thresholds: [5] })
    expect([result.firings.length, result.totalFirings, result.atThresholds[0]?.firings]).toEqual([5_000, 5_100, 5_100])
  })

  test('reports the start, duration and peak of each firing', async () => {
    const record = historyWithSize((m) => (m >= 10 && m < 20 ? 11 + m / 10 : 1))
    const result = await run(record.reader(), sizeRule, { series: true, thresholds: [12.5, 100] })
    expect(result.firings).toEqual([
      {
        labels: { member: 'a', member_id: 'id-a', team: 'storage', severity: 'warning' },
        severity: 'warning',
        from: new Date(atMinute(12)).toISOString(),
        to: new Date(atMinute(20)).toISOString(),
        activeFrom: new Date(atMinute(10)).toISOString(),
        peak: 12.9,
      },
    ])
    expect(result).toMatchObject({ evaluations: 61, openMs: 8 * minute, longestMs: 8 * minute, unit: 'bytes' })
    expect(result.series?.[0]?.points.slice(9, 12)).toEqual([
      [atMinute(9), 1],
      [atMinute(10), 12],
      [atMinute(11), 12.1],
    ])
    expect(result.atThresholds).toEqual([
      { value: 12.5, firings: 1, openMs: 2 * minute },
      { value: 100, firings: 0, openMs: 0 },
    ])
  })

  test('counts a condition that was true before the range, and leaves an ongoing firing open', async () => {
    const record = historyWithSize((m) => (m >= 10 ? 20 : 1))
    const [firing] = (await run(record.reader(), sizeRule, { fromMs: atMinute(30) })).firings
    expect([minuteOf(firing?.from ?? ''), firing?.to]).toEqual([30, null])
    const [pendingBefore] = (await run(record.reader(), sizeRule, { fromMs: atMinute(11) })).firings
    expect(minuteOf(pendingBefore?.from ?? '')).toBe(12)
  })

  test('applies the missingData setting when a series ends', async () => {
    const ends = historyWithSize((m) => (m < 10 ? 20 : null))
    const reported = async (missingData: AlertRuleInput['missingData'], record: FakeHistory) =>
      (await run(record.reader(), { ...sizeRule, missingData })).firings.map(({ from, to, peak }) => [
        minuteOf(from),
        to && minuteOf(to),
        peak,
      ])
    // The last sample stays valid for five minutes.
    expect(await reported('resolve', ends)).toEqual([[2, 15, 20]])
    expect(await reported('keep', ends)).toEqual([[2, null, 20]])
    expect(await reported('fire', ends)).toEqual([[2, null, 20]])
    expect(
      await reported(
        'fire',
        historyWithSize((m) => (m < 10 ? 1 : null)),
      ),
    ).toEqual([[17, null, null]])
  })

  test('tracks members that join and leave separately', async () => {
    const record = new FakeHistory()
      .gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels('a'), (m) => (m < 20 ? 20 : null))
      .gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels('b'), (m) => (m >= 15 ? 30 : null))
    const { firings } = await run(record.reader(), sizeRule)
    expect(firings.map(({ labels, from, to }) => [labels.member, minuteOf(from), to && minuteOf(to)])).toEqual([
      ['a', 2, 25],
      ['b', 17, null],
    ])
  })

  test('sends only the ends of a gap in a series', async () => {
    const record = historyWithSize((m) => (m >= 58 ? 1 : null))
    const { series } = await run(record.reader(), sizeRule, { series: true })
    expect(series?.[0]?.points).toEqual([0, 57, 58, 59, 60].map((m) => [atMinute(m), m >= 58 ? 1 : null]))
  })

  test('keeps the value closest to firing when there are more evaluations than points', async () => {
    const record = historyWithSize((m) => (m === 7 ? 99 : 1))
    const result = await run(record.reader(), sizeRule, { series: true, intervalMs: 1_000 })
    const points = result.series?.[0]?.points ?? []
    expect(points.length).toBeLessThanOrEqual(2_000)
    expect(Math.max(...points.map(([, value]) => value ?? 0))).toBe(99)
  })

  test('rejects too many evaluations and names the interval', async () => {
    await expect(
      run(historyWithSize(() => 1).reader(), sizeRule, { toMs: start + 400 * 86_400_000 }),
    ).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      subject: 'intervalMs',
    })
  })

  test('stops when the signal is aborted', async () => {
    const abort = new AbortController()
    abort.abort()
    const elapsed = { ms: 0 }
    const elapsedMs = () => (elapsed.ms += 20)
    await expect(
      run(historyWithSize(() => 1).reader(), sizeRule, { signal: abort.signal, elapsedMs }),
    ).rejects.toThrow()
  })
})

describe('the live engine and the backtest', () => {
  /** Evaluates a rule as the live engine does, using only the data that was stored by each evaluation time. */
  async function live(record: FakeHistory, rule: AlertRuleInput): Promise<string[]> {
    const prepared = prepareRule(rule)
    const clock = { nowMs: start }
    const full = record.reader()
    const reader: StoreReader = {
      ...full,
      samples: (of, query, signal) => full.samples(of, { ...query, toMs: Math.min(query.toMs, clock.nowMs) }, signal),
      commitMark: async () => ({
        epoch: 1,
        revision: String(record.record.rows.findLast(({ atMs }) => atMs <= clock.nowMs)?.revision ?? 0),
        lateSeq: 0,
      }),
      changes: async (of, filter, page) =>
        (await full.changes(of, filter, page)).filter(({ atMs }) => atMs <= clock.nowMs),
    }
    const feeds = new EventFeeds(reader, cluster, { fromMs: 0, feeds: [] })
    const engine = new ClusterRules(cluster, openClusterView(reader, cluster), [], feeds)
    engine.setRules([{ id: rule.name, rule, updatedMs: start }])
    const view = openClusterView(reader, cluster)
    view.setDependencies([prepared.dependencies])
    let state: RuleState | null = null
    async function stepsAt(nowMs: number) {
      const options = { nowMs, maxStepMs: maxStepOf(minute), signal: AbortSignal.any([]) }
      // The engine holds other rules here, because this history has no status document.
      if (!hasAlertPerChange(rule)) {
        const update = evaluateRule(prepared, await view.at(nowMs), state, options)
        state = update.state
        return update.steps
      }
      const { steps, alerts, commit } = await engine.evaluateCycle(options, 0)
      commit()
      return steps.map(({ kind, alertId }) => ({ kind, alert: alerts.find(({ id }) => id === alertId) }))
    }
    const seen: string[] = []
    for (; clock.nowMs <= atMinute(60); clock.nowMs += minute) {
      for (const { kind, alert } of await stepsAt(clock.nowMs)) {
        if (kind !== 'pending' && kind !== 'cancelled')
          seen.push(
            `${minuteOf(new Date(clock.nowMs).toISOString())} ${kind} ${alert.severity} ${JSON.stringify(alert.labels)}`,
          )
      }
    }
    return seen.sort()
  }

  test.each([1, 2, 3])(
    'produce the same transitions for every built-in rule under random faults (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const record = new FakeHistory(60)
      for (const member of ['a', 'b', 'c']) {
        const flapping = (normal: number, faulty: number) => {
          let [until, value] = [0, normal]
          return (m: number) => {
            if (m >= until) [until, value] = [m + random() * 25, random() < 0.5 ? normal : faulty]
            return random() < 0.02 ? null : value
          }
        }
        record
          .gauge('up', memberLabels(member), flapping(1, 0))
          .gauge('etcd_server_has_leader', memberLabels(member), flapping(1, 0))
          .gauge('etcd_mvcc_db_total_size_in_bytes', memberLabels(member), flapping(gib, 7.9 * gib))
          .gauge('etcd_server_quota_backend_bytes', memberLabels(member), () => 8 * gib)
          .gauge('etcdscope_raft_lag_entries', memberLabels(member), flapping(1, 9_000))
          .counter('etcd_server_proposals_failed_total', memberLabels(member), flapping(0, 40))
          .histogram('etcd_disk_wal_fsync_duration_seconds', memberLabels(member), [0.01, 0.6, 2], flapping(0, 2))
      }
      record.gauge('etcdscope_source_reachable', {}, (m) => (m < 5 || m % 17 < 9 ? 1 : 0))
      for (let revision = 1; revision < 20; revision++) {
        record.record.rows.push(
          changeRow('/registry/configmaps/kube-system/x', revision, {
            resource: 'configmaps',
            namespace: 'kube-system',
            name: 'x',
            atMs: atMinute(revision * 3 + random()),
          }),
        )
      }
      for (let at = 5; at < 60; at += random() * 10) record.leaderChange(at)
      for (const rule of builtInRules) {
        const { firings } = await run(record.reader(), rule)
        const reported = firings.flatMap(({ severity, labels, from, to }) => {
          const { severity: _, ...own } = labels
          return [
            `${minuteOf(from)} firing ${severity} ${JSON.stringify(own)}`,
            ...(to === null ? [] : [`${minuteOf(to)} resolved ${severity} ${JSON.stringify(own)}`]),
          ]
        })
        expect({ rule: rule.name, transitions: reported.sort() }).toEqual({
          rule: rule.name,
          transitions: await live(record, rule),
        })
      }
    },
  )
})

test('evaluates samples from SQLite like samples in memory', async () => {
  const stored = await testDatabase()
  const memory = new FakeHistory(60)
    .counter('etcd_server_proposals_failed_total', memberLabels('a'), (m) => (m > 20 && m <= 50 ? 12 : 0))
    .histogram('etcd_disk_wal_fsync_duration_seconds', memberLabels('a'), [0.01, 0.6, 2], (m) =>
      m > 20 && m <= 50 ? 2 : 0,
    )
  for (const { metric, labels, kind, bounds, samples } of memory.series) {
    for (const { atMs, value, spanMs, counts } of samples) {
      const histogram = counts === undefined ? {} : { histogram: { bounds, counts, sum: 0 } }
      await stored.writer.writeSamples(stored.cluster, atMs, [{ metric, labels, kind, value, spanMs, ...histogram }])
    }
  }
  for (const name of ['etcdHighFsyncDurations', 'etcdHighNumberOfFailedProposals']) {
    const rule = builtInRules.find((one) => one.name === name)
    if (rule === undefined) throw new Error(`no rule ${name}`)
    const inMemory = await run(memory.reader(), rule)
    const inStore = await run(stored.reader, rule, { cluster: stored.cluster })
    expect(inStore.firings.length).toBeGreaterThan(0)
    expect(inStore.firings).toEqual(inMemory.firings)
  }
})
