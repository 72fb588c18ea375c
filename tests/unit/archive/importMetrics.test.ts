// @module-tag slow

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { importMetrics, type MetricImportOptions } from '@/lib/archive/importMetrics'
import { systemClock } from '@/lib/core/clock'
import { seededRandom } from '../../support/generators/seededRandom'
import { type TestDatabase, temporaryFolder, testDatabase } from '../store/testDatabase'

const start = Date.UTC(2026, 0, 5)
const scrapeMs = 15_000
const at = (scrape: number) => start + scrape * scrapeMs
const seconds = (ms: number) => (ms / 1000).toFixed(3)
const target = (instance: string) => `instance="${instance}",job="etcd"`

type Form = 'openmetrics' | 'prometheus'

/** Formats `name{labels} value time` in either text format of Prometheus. */
function line(form: Form, name: string, labels: string, value: number | string, scrape: number): string {
  return `${name}{${labels}} ${value} ${form === 'openmetrics' ? seconds(at(scrape)) : at(scrape)}`
}

interface MemberSamples {
  readonly instance: string
  /** The total number of puts at each scrape. Null is a missed scrape. */
  readonly puts: readonly (number | null)[]
  readonly size: readonly (number | null)[]
  /** The cumulative histogram at each scrape: fsyncs of at most 1 ms, of at most 2 ms, and all fsyncs. */
  readonly fsync: readonly (readonly [number, number, number] | null)[]
  readonly processStart?: readonly number[]
}

function linesOf(form: Form, { instance, puts, size, fsync, processStart }: MemberSamples): string[] {
  const labels = target(instance)
  const each = <T>(values: readonly (T | null)[], write: (value: T, scrape: number) => string[]) =>
    values.flatMap((value, scrape) => (value === null ? [] : write(value, scrape)))
  return [
    ...each(puts, (value, scrape) => [line(form, 'etcd_mvcc_put_total', labels, value, scrape)]),
    ...each(size, (value, scrape) => [line(form, 'etcd_mvcc_db_total_size_in_bytes', labels, value, scrape)]),
    ...each(processStart ?? [], (value, scrape) => [line(form, 'process_start_time_seconds', labels, value, scrape)]),
    // One series after the other, as in a TSDB dump.
    ...[0, 1, 2].flatMap((bucket) => {
      const le = ['0.001', '0.002', '+Inf'][bucket]
      return each(fsync, (counts, scrape) => [
        line(form, 'etcd_disk_wal_fsync_duration_seconds_bucket', `${labels},le="${le}"`, counts[bucket] ?? 0, scrape),
      ])
    }),
    ...each(fsync, (counts, scrape) => [
      line(form, 'etcd_disk_wal_fsync_duration_seconds_sum', labels, counts[2] / 1000, scrape),
      line(form, 'etcd_disk_wal_fsync_duration_seconds_count', labels, counts[2], scrape),
    ]),
  ]
}

const twoMembers: readonly MemberSamples[] = [
  {
    instance: '10.0.0.1:2379',
    puts: [100, 110, 130, 131],
    size: [1000, 2000, 1500, 1500],
    fsync: [
      [5, 6, 6],
      [10, 12, 12],
      [10, 12, 13],
      [11, 13, 14],
    ],
  },
  {
    instance: '10.0.0.2:2379',
    puts: [7, 8, 9, 12],
    size: [1, 2, 3, 4],
    fsync: [
      [1, 1, 1],
      [2, 2, 2],
      [3, 3, 3],
      [4, 4, 4],
    ],
  },
]

let record: TestDatabase
let files = 0

async function importText(text: string | Buffer, options: Partial<MetricImportOptions> = {}) {
  const file = join(temporaryFolder(), `metrics-${files++}.txt`)
  writeFileSync(file, text)
  return await importMetrics({
    file,
    cluster: 'past',
    writer: record.writer,
    reader: record.reader,
    clock: systemClock,
    signal: new AbortController().signal,
    log: () => undefined,
    ...options,
  })
}

/** Returns all stored samples of a cluster. */
async function stored(cluster = 'past') {
  const row = await record.reader.cluster(cluster)
  if (row === null) return null
  const metrics = (await record.reader.metricNames(row)).map(({ metric }) => metric)
  const found = await record.reader.samples(row, { metrics, afterMs: 0, toMs: start + 400 * 86_400_000 })
  return found.map(({ metric, labels, kind, bounds, samples }) => ({ metric, labels, kind, bounds, samples }))
}

async function samplesOf(metric: string, member: string) {
  const found = (await stored())?.find((one) => one.metric === metric && one.labels.member === member)
  return found?.samples.map(({ atMs, value, spanMs, counts }) => [
    (atMs - start) / scrapeMs,
    value,
    spanMs,
    ...(counts === undefined ? [] : [counts]),
  ])
}

describe('importMetrics', () => {
  test.each<Form>(['openmetrics', 'prometheus'])(
    'stores increases, gauges and bucket increases per member: %s',
    async (form) => {
      record = await testDatabase()
      const result = await importText(
        `# HELP x y\n${twoMembers.flatMap((member) => linesOf(form, member)).join('\n')}\n# EOF\n`,
      )
      expect(result.members).toEqual(['10.0.0.1:2379', '10.0.0.2:2379'])
      expect(await samplesOf('etcd_mvcc_put_total', '10.0.0.1:2379')).toEqual([
        [1, 10, scrapeMs],
        [2, 20, scrapeMs],
        [3, 1, scrapeMs],
      ])
      expect(await samplesOf('etcd_mvcc_put_total', '10.0.0.2:2379')).toEqual([
        [1, 1, scrapeMs],
        [2, 1, scrapeMs],
        [3, 3, scrapeMs],
      ])
      expect(await samplesOf('etcd_mvcc_db_total_size_in_bytes', '10.0.0.1:2379')).toEqual([
        [0, 1000, 0],
        [1, 2000, 0],
        [2, 1500, 0],
        [3, 1500, 0],
      ])
      expect(await samplesOf('etcd_disk_wal_fsync_duration_seconds', '10.0.0.1:2379')).toEqual([
        [1, 6, scrapeMs, [5, 1, 0]],
        [2, 1, scrapeMs, [0, 0, 1]],
        [3, 1, scrapeMs, [1, 0, 0]],
      ])
    },
  )

  test('gives the same result for shuffled, gzipped and sliced input', async () => {
    const lines = twoMembers.flatMap((member) => linesOf('prometheus', member))
    // The same samples an hour later fall into another time slice.
    const later = lines.map((text) => text.replace(/\d{13}$/, (ms) => String(Number(ms) + 3_600_000)))
    const text = [...lines, ...later].join('\n')
    record = await testDatabase()
    await importText(text)
    const expected = await stored()
    const random = seededRandom(7)
    const shuffled = [...lines, ...later].map((one) => [random(), one] as const).sort(([a], [b]) => a - b)
    for (const [form, options] of [
      [text, { samplesAtOnce: 10 }],
      [gzipSync(text), {}],
      [shuffled.map(([, one]) => one).join('\n'), { samplesAtOnce: 50 }],
    ] as const) {
      record = await testDatabase()
      await importText(form, options)
      expect(await stored()).toEqual(expected)
    }
  })

  test('is idempotent', async () => {
    record = await testDatabase()
    const text = `${twoMembers.flatMap((member) => linesOf('openmetrics', member)).join('\n')}\n# EOF`
    await importText(text)
    const once = await stored()
    await importText(text)
    expect(await stored()).toEqual(once)
  })

  test('rejects a truncated file before writing anything', async () => {
    record = await testDatabase()
    const text = `${twoMembers.flatMap((member) => linesOf('openmetrics', member)).join('\n')}\n# EOF`
    for (const part of [0.3, 0.5, 0.7]) {
      const end = text.indexOf('\n', text.length * part)
      await expect(importText(text.slice(0, end))).rejects.toThrow('does not end with # EOF')
      for (const within of [1, 3, 8, 20]) {
        await expect(importText(text.slice(0, end - within))).rejects.toThrow('Nothing was imported')
      }
    }
    expect(await stored()).toBeNull()
  })

  test('stores no increase across a counter reset or a process restart', async () => {
    record = await testDatabase()
    const reset: MemberSamples = {
      instance: 'a',
      puts: [100, 110, 4, 6, 9, 20],
      size: [],
      fsync: [
        [5, 5, 5],
        [9, 9, 9],
        [1, 1, 1],
        [2, 2, 3],
        [4, 4, 5],
        [9, 9, 10],
      ],
      // The process restarts between the totals 6 and 9, although no counter decreases.
      processStart: [1, 1, 2, 2, 3, 3],
    }
    await importText(linesOf('prometheus', reset).join('\n'))
    expect(await samplesOf('etcd_mvcc_put_total', 'a')).toEqual([
      [1, 10, scrapeMs],
      [3, 2, scrapeMs],
      [5, 11, scrapeMs],
    ])
    expect(await samplesOf('etcd_disk_wal_fsync_duration_seconds', 'a')).toEqual([
      [1, 4, scrapeMs, [4, 0, 0]],
      [3, 2, scrapeMs, [1, 0, 1]],
      [5, 5, scrapeMs, [5, 0, 0]],
    ])
  })

  test('stores one increase across a short scrape gap, and none across a long one', async () => {
    record = await testDatabase()
    const gap = Array.from({ length: 40 }, (_, scrape) =>
      scrape === 0 || scrape === 3 || scrape === 39 ? scrape * 10 : null,
    )
    await importText(linesOf('prometheus', { instance: 'a', puts: gap, size: [], fsync: [] }).join('\n'))
    expect(await samplesOf('etcd_mvcc_put_total', 'a')).toEqual([[3, 30, 3 * scrapeMs]])
  })

  test('stores each leader change once, and recognizes a handover', async () => {
    record = await testDatabase()
    const calls = 'grpc_method="MoveLeader",grpc_code="OK",grpc_service="etcdserverpb.Maintenance",grpc_type="unary"'
    const fileAt = (offset: number) =>
      [...'aabbaa'].flatMap((leader, scrape) => [
        ...['a', 'b'].map((one) =>
          line('prometheus', 'etcd_server_is_leader', target(one), Number(one === leader), scrape + offset),
        ),
        line(
          'prometheus',
          'grpc_server_handled_total',
          `${target('a')},${calls}`,
          Number(scrape >= 2),
          scrape + offset,
        ),
      ])
    // The last file is from a second Prometheus server, which scrapes three seconds later.
    for (const offset of [0, 0, 0.2]) await importText(fileAt(offset).join('\n'))
    expect(await record.reader.leaderChanges(await record.reader.cluster('past'), 0, at(10))).toMatchObject([
      { atMs: at(2), fromName: 'a', toName: 'b', planned: true },
      { atMs: at(4), fromName: 'b', toName: 'a', planned: false },
    ])
  })

  test.each([true, false])(
    'creates an archived cluster, whose only member was down if it restarted (%s)',
    async (hasRestarted) => {
      record = await testDatabase()
      const labels = target('a')
      const lines = [1, 1, 0, 1].flatMap((leads, scrape) => [
        line('prometheus', 'up', labels, scrape === 2 ? 0 : 1, scrape),
        ...(scrape === 2 ? [] : [line('prometheus', 'etcd_server_is_leader', labels, leads, scrape)]),
        ...(scrape === 2
          ? []
          : [
              line(
                'prometheus',
                'process_start_time_seconds',
                labels,
                at(hasRestarted && scrape === 3 ? 3 : 0) / 1000,
                scrape,
              ),
            ]),
      ])
      await importText(lines.join('\n'))
      const row = await record.reader.cluster('past')
      expect(row?.snapshot?.document).toMatchObject({ state: 'archived', since: new Date(at(3)).toISOString() })
      const states = row === null ? [] : await record.reader.memberStates(row, 0, at(10))
      expect(states.map(({ state, fromMs, toMs }) => [state, fromMs, toMs])).toEqual([
        ['leader', at(0), at(1)],
        ...(hasRestarted ? [['down', at(2), at(2)]] : []),
        ['leader', at(3), at(3)],
      ])
    },
  )

  test('accepts the metric name as a label, as in a TSDB dump', async () => {
    record = await testDatabase()
    await importText(`{__name__="etcd_server_has_leader", instance="a", job="etcd"} 1 ${at(0)}`)
    expect(await samplesOf('etcd_server_has_leader', 'a')).toEqual([[0, 1, 0]])
  })

  test('identifies members by ID and names their peers', async () => {
    record = await testDatabase()
    const lines = [
      line('prometheus', 'etcd_server_id', `${target('a:1')},server_id="8e9e05c52164694d"`, 1, 0),
      line(
        'prometheus',
        'etcd_network_active_peers',
        `${target('a:1')},Local="8e9e05c52164694d",Remote="91bc3c398fb3c146"`,
        1,
        0,
      ),
      line('prometheus', 'etcd_server_id', `${target('b:1')},server_id="91bc3c398fb3c146"`, 1, 0),
    ]
    await importText(lines.join('\n'))
    expect((await stored())?.map(({ labels }) => labels)).toEqual([
      { member: 'a:1', member_id: '8e9e05c52164694d', to: 'b:1' },
    ])
  })

  test('skips and counts metrics that are not stored', async () => {
    record = await testDatabase()
    const lines = [
      line('prometheus', 'etcd_server_has_leader', target('a'), 1, 0),
      line('prometheus', 'up', target('a'), 1, 0),
      line('prometheus', 'up', 'instance="node:9100",job="node"', 1, 0),
      line('prometheus', 'node_load1', 'instance="node:9100"', 1, 0),
    ]
    expect(await importText(lines.join('\n'))).toMatchObject({
      members: ['a'],
      skipped: [expect.stringContaining('1 sample of metrics'), expect.stringContaining('1 sample of targets')],
    })
    expect((await stored())?.map(({ metric, labels }) => [metric, labels.member])).toEqual([
      ['etcd_server_has_leader', 'a'],
      ['up', 'a'],
    ])
  })

  test('imports only up to the first collected sample of a watched cluster', async () => {
    record = await testDatabase()
    const own = {
      metric: 'etcdscope_raft_term',
      labels: { member: 'a', member_id: '1' },
      kind: 'gauge' as const,
      value: 2,
      spanMs: 0,
    }
    await record.writer.writeSamples(record.cluster, at(2), [own])
    await importText(linesOf('prometheus', { instance: 'a', puts: [1, 2, 3, 4], size: [], fsync: [] }).join('\n'), {
      cluster: 'prod',
    })
    const puts = (await stored('prod'))?.find(({ metric }) => metric === 'etcd_mvcc_put_total')
    expect(puts?.samples.map(({ atMs }) => (atMs - start) / scrapeMs)).toEqual([1])
  })

  test('keeps imported samples during maintenance and rolls them up for charts', async () => {
    record = await testDatabase()
    await importText(linesOf('prometheus', twoMembers[0] as MemberSamples).join('\n'))
    const before = await stored()
    await record.writer.maintainSamples(start + 40 * 86_400_000)
    await record.writer.maintainSamples(start + 40 * 86_400_000)
    expect(await stored()).toEqual(before)
    const row = await record.reader.cluster('past')
    const chart =
      row &&
      (await record.reader.series(row, {
        metric: 'etcd_mvcc_put_total',
        fromMs: start,
        toMs: start + 600_000,
        stepMs: 600_000,
        agg: 'sum',
      }))
    expect(chart?.[0]?.points).toEqual([[start, 31]])
  })
})

describe('importMetrics with real-world files', () => {
  const size = 'etcd_mvcc_db_total_size_in_bytes'
  const one = (value: number, scrape: number, more = '') =>
    line('prometheus', size, `${target('a')}${more}`, value, scrape)
  const sizes = () => samplesOf(size, 'a')

  test('merges the samples of two Prometheus servers for one member', async () => {
    record = await testDatabase()
    const replicas = [0, 1, 2, 3].map((scrape) => one(scrape, scrape, `,prometheus_replica="p-${scrape % 2}"`))
    expect(await importText(replicas.join('\n'))).toMatchObject({ samples: 4 })
    expect(await sizes()).toEqual([0, 1, 2, 3].map((scrape) => [scrape, scrape, 0]))
  })

  test('drops target labels', async () => {
    record = await testDatabase()
    await importText([one(1, 0, ',component="etcd",tier="x"'), one(2, 1)].join('\n'))
    expect((await stored())?.map(({ labels }) => labels)).toEqual([{ member: 'a', member_id: 'a' }])
    expect(await sizes()).toHaveLength(2)
  })

  test('rejects several clusters by name and imports the one that --match selects', async () => {
    record = await testDatabase()
    const text = [one(111, 0, ',cluster="prod"'), one(999, 0, ',cluster="test"')].join('\n')
    await expect(importText(text)).rejects.toThrow('cluster is prod, test. Choose one with --match cluster=prod')
    expect(await stored()).toBeNull()
    await importText(text, { reading: { match: { cluster: 'test' }, instance: null, atMs: null } })
    expect(await sizes()).toEqual([[0, 999, 0]])
  })

  test.each(['clusterID', 'cluster_id', 'k8s_cluster_name', 'openshift_cluster', 'site', 'tenant', 'prometheus'])(
    'distinguishes two clusters at the same addresses by the label %s',
    async (label) => {
      record = await testDatabase()
      const lines = ['prod', 'test'].flatMap((cluster, id) => [
        line('prometheus', 'etcd_server_id', `${target('a')},server_id="bbb${id}",${label}="${cluster}"`, 1, 0),
        one(id, 0, `,${label}="${cluster}"`),
      ])
      const text = lines.join('\n')
      await expect(importText(text)).rejects.toThrow(new RegExp(`${label} is prod, test.*--match ${label}=prod\\.`))
      await importText(text, { reading: { match: { [label]: 'test' }, instance: null, atMs: null } })
      expect(await sizes()).toEqual([[0, 1, 0]])
    },
  )

  test('does not mistake a replaced member for another cluster', async () => {
    record = await testDatabase()
    const lines = [0, 1, 2, 3].flatMap((scrape) =>
      ['p-0', 'p-1'].map((replica) => {
        const id = `server_id="${scrape < 2 ? 'aaa' : 'bbb'}",prometheus_replica="${replica}"`
        return line('prometheus', 'etcd_server_id', `${target('a')},${id}`, 1, scrape)
      }),
    )
    expect(await importText(lines.join('\n'))).toMatchObject({ members: ['a'] })
  })

  test('distinguishes two clusters at different addresses by their peers', async () => {
    record = await testDatabase()
    const memberOf = (cluster: string, own: string, peer: string) => {
      const labels = `instance="${own}",job="etcd",pod="etcd-${own}",region="${cluster}"`
      return [
        line('prometheus', 'etcd_server_id', `${labels},server_id="${own}"`, 1, 0),
        line('prometheus', 'etcd_network_peer_sent_bytes_total', `${labels},To="${peer}"`, 1, 0),
      ]
    }
    // The followers a2 and a3 may never have sent anything to each other, so only a1 links them.
    const north = [memberOf('north', 'a1', 'a2'), memberOf('north', 'a2', 'a1'), memberOf('north', 'a3', 'a1')].flat()
    const south = [memberOf('south', 'b1', 'b2'), memberOf('south', 'b2', 'b1')].flat()
    expect(await importText(north.join('\n'))).toMatchObject({ members: ['a1', 'a2', 'a3'] })
    await expect(importText([...north, ...south].join('\n'))).rejects.toThrow(/region is north, south.*region=north/)
  })

  test.each([
    [
      'a file that also has a native histogram',
      `${one(7, 0)}\netcd_x{instance="a"} {count:822, [-Inf,0.001]:800} 1`,
      1,
    ],
    ['names in quotes, tabs, an exemplar', `{"${size}", "k8s.x}"="y # z",instance="a"}\t7\t${at(0)} # {a="b"} 1`, 0],
    ['a byte-order mark', `\ufeff${one(7, 0)}`, 0],
    ['UTF-16', Buffer.from(`\ufeff${one(7, 0)}\r\n`, 'utf16le'), 0],
    ['a range query', rangeQueryResponse(size), 0],
    [
      'VictoriaMetrics’ export',
      JSON.stringify({ metric: { __name__: size, instance: 'a' }, values: [7], timestamps: [at(0)] }),
      0,
    ],
  ])('imports %s', async (_what, text, native) => {
    record = await testDatabase()
    const { samples, skipped } = await importText(text)
    expect([samples, skipped.filter((one) => one.startsWith('Skipped 1 sample of native')).length]).toEqual([1, native])
    expect(await sizes()).toEqual([[0, 7, 0]])
  })

  test('imports a saved /metrics response with a given time and member', async () => {
    record = await testDatabase()
    const reading = { match: {}, instance: 'a', atMs: at(0) }
    await importText(`# TYPE ${size} gauge\n${size} 7e+00\n`, { reading })
    expect(await sizes()).toEqual([[0, 7, 0]])
  })

  test.each([
    ['with a value that may have been cut', '\netcd_server_quota_backend_bytes 21', true],
    ['with a comment', '\n# EOF', false],
    ['with a line break', '\n', false],
  ])('imports only complete lines of a saved response that ends %s', async (_how, end, isWarned) => {
    record = await testDatabase()
    const log: string[] = []
    const reading = { match: {}, instance: 'a', atMs: at(0) }
    await importText(`${size} 7${end}`, { reading, log: (text) => log.push(text) })
    expect((await stored())?.map(({ metric }) => metric)).toEqual([size])
    expect(log.join().includes('Its last line may be truncated and was skipped')).toBe(isWarned)
  })

  test.each([
    ['a chart export', '"Time","10.0.0.1:2381"\n2025-12-01 12:00:00,24.0 MiB', 'chart export'],
    ['JSON that was cut off', rangeQueryResponse(size).slice(0, -5), 'truncated or invalid JSON'],
    ['a time before etcd existed', `${size}{instance="a"} 1 1000`, 'predates etcd'],
    ['a time in microseconds', `${size}{instance="a"} 1 ${at(0)}000`, 'line 1: the timestamp is in microseconds'],
    ['a time in nanoseconds', `${size}{instance="a"} 1 ${at(0)}000000`, 'the timestamp is in nanoseconds'],
    [
      'a time in the future',
      `${size}{instance="a"} 1 ${Date.UTC(2150, 0)}`,
      '2150-01-01T00:00:00.000Z is in the future',
    ],
    ['a time outside the range of Date', `${size}{instance="a"} 1 9e30`, 'is in the future'],
  ])('rejects %s with the cause', async (_what, text, cause) => {
    record = await testDatabase()
    await expect(importText(text)).rejects.toThrow(cause)
    expect(await stored()).toBeNull()
  })
})

function rangeQueryResponse(metric: string): string {
  const result = [{ metric: { __name__: metric, instance: 'a' }, values: [[at(0) / 1000, '7']] }]
  return JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } })
}

describe('importMetrics with an invalid file', () => {
  const good = line('prometheus', 'etcd_server_has_leader', target('a'), 1, 0)
  test.each([
    ['no time', 'etcd_server_has_leader{instance="a"} 1', 'line 2: the sample has no timestamp'],
    ['a non-numeric value', `etcd_server_has_leader{instance="a"} one ${at(0)}`, 'the value "one" is not a number'],
    ['no value', 'etcd_server_has_leader{instance="a"}', 'the sample has no value'],
    ['broken labels', `etcd_server_has_leader{instance="a} 1 ${at(0)}`, 'labels cannot be parsed'],
    ['no instance label', `etcd_server_has_leader{job="etcd"} 1 ${at(0)}`, 'no instance or endpoint label'],
    [
      'trailing text',
      `etcd_server_has_leader{instance="a"} 1 ${at(0)} 7`,
      'unexpected text after the value and timestamp',
    ],
    ['a bad time', 'etcd_server_has_leader{instance="a"} 1 -4', 'the timestamp "-4" is invalid'],
    ['no le label', `etcd_disk_wal_fsync_duration_seconds_bucket{instance="a"} 1 ${at(0)}`, 'no numeric le label'],
    ['binary data', '\u0000\u0001 not metrics', 'is no'],
  ])('rejects a line with %s and writes nothing', async (_, bad, message) => {
    record = await testDatabase()
    await expect(importText(`${good}\n${bad}\n`)).rejects.toThrow(message)
    expect(await stored()).toBeNull()
  })

  test('rejects a truncated gzip file', async () => {
    record = await testDatabase()
    const text = Array.from({ length: 5_000 }, (_, scrape) =>
      line('prometheus', 'etcd_server_has_leader', target('a'), scrape % 7, scrape),
    ).join('\n')
    await expect(importText(gzipSync(text).subarray(0, 2_000))).rejects.toThrow('corrupt gzip file')
    expect(await stored()).toBeNull()
  })

  test('rejects a file without etcd member metrics', async () => {
    record = await testDatabase()
    await expect(importText(line('prometheus', 'up', target('a'), 1, 0))).rejects.toThrow(
      "no etcd member metrics. Skipped 1 sample of targets that have none of etcd's own metrics.",
    )
    const result = [
      {
        metric: { __name__: 'etcd_disk_wal_fsync_duration_seconds' },
        histograms: [
          [1, {}],
          [2, {}],
        ],
      },
    ]
    await expect(
      importText(JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } })),
    ).rejects.toThrow('Skipped 2 samples of native histograms')
    expect(await stored()).toBeNull()
  })
})
