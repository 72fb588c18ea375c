import { readFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { parseMetricsText, textOfFamilies } from '@/lib/etcd/metrics/metricsText'

const fixture = (name: string) =>
  gunzipSync(readFileSync(path.resolve(import.meta.dirname, `../../fixtures/metrics/${name}.txt.gz`))).toString('utf8')

describe.each(['etcd-3.4.23', 'etcd-3.5.30-extensive-member1', 'etcd-3.6.13-member1', 'etcd-3.7.1-member1'])(
  'metrics of %s',
  (name) => {
    const text = fixture(name)
    const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))

    it('assigns every sample to a family', () => {
      const counted = parseMetricsText(text, null).reduce(
        (sum, family) =>
          sum +
          family.series.reduce((n, one) => {
            const besides = Number.isNaN(one.value) && family.type === 'summary' ? 0 : 1
            return n + besides + (one.histogram ? one.histogram.bounds.length + 1 : 0)
          }, 0),
        0,
      )
      // A summary's `_sum` and `_count` lines are parsed into one series, so the `_sum` lines are not counted.
      const summarySums = lines.filter((line) => /^go_gc_duration_seconds_sum/.test(line)).length
      expect(counted).toBe(lines.length - summarySums)
    })

    it('returns the same values as a search for the line', () => {
      for (const metric of [
        'etcd_server_has_leader',
        'etcd_mvcc_db_total_size_in_bytes',
        'process_start_time_seconds',
      ]) {
        const line = lines.find((candidate) => candidate.startsWith(`${metric} `)) ?? ''
        const [family, ...others] = parseMetricsText(text, new Set([metric]))
        expect(others).toEqual([])
        expect(family?.series).toEqual([{ labels: {}, value: Number(line.split(' ')[1]) }])
      }
    })

    it('assembles a histogram from its lines', () => {
      const metric = 'etcd_disk_wal_fsync_duration_seconds'
      const [family] = parseMetricsText(text, new Set([metric]))
      const buckets = lines
        .filter((line) => line.startsWith(`${metric}_bucket`))
        .map((line) => Number(line.split(' ')[1]))
      const histogram = family?.series[0]?.histogram
      expect(family?.type).toBe('histogram')
      expect(histogram?.cumulative).toEqual(buckets)
      expect(histogram?.bounds.slice(0, 2)).toEqual([0.001, 0.002])
      expect(histogram?.bounds.at(-1)).toBe(Number.POSITIVE_INFINITY)
      expect(family?.series[0]?.value).toBe(histogram?.cumulative.at(-1))
      expect(histogram?.sum).toBe(Number(lines.find((line) => line.startsWith(`${metric}_sum`))?.split(' ')[1]))
    })

    it('gives the same result when unwanted families are skipped', () => {
      const all = parseMetricsText(text, null)
      const wanted = new Set(all.filter((_, at) => at % 3 === 0).map((family) => family.name))
      expect(parseMetricsText(text, wanted)).toEqual(all.filter((family) => wanted.has(family.name)))
    })

    it('omits zero series of sparse families', () => {
      const wanted = new Set(['grpc_server_handled_total', 'etcd_server_is_leader'])
      const [isLeader, handled] = parseMetricsText(text, wanted, new Set(['grpc_server_handled_total']))
      const used = lines.filter((line) => /^grpc_server_handled_total\{.*\} (?!0$)/.test(line))
      expect(handled?.series).toHaveLength(used.length)
      expect(used.length).toBeGreaterThan(0)
      expect(isLeader?.series).toHaveLength(1)
    })

    it('distinguishes the series of a family by their labels', () => {
      const metric = 'grpc_server_handled_total'
      const [family] = parseMetricsText(text, new Set([metric]))
      expect(family?.series).toHaveLength(lines.filter((line) => line.startsWith(`${metric}{`)).length)
      const watchOk = family?.series.find((one) => one.labels.grpc_method === 'Range' && one.labels.grpc_code === 'OK')
      expect(watchOk?.labels.grpc_service).toBe('etcdserverpb.KV')
    })
  },
)

describe('the text format', () => {
  it.each<[string, string, unknown]>([
    ['escapes in label values', 'm{a="x\\"y\\\\z\\n",b=""} 1', { labels: { a: 'x"y\\z\n', b: '' }, value: 1 }],
    ['braces and commas in label values', 'm{a="{x},y=\\"1\\""} 2', { labels: { a: '{x},y="1"' }, value: 2 }],
    ['a trailing comma', 'm{a="b",} 3', { labels: { a: 'b' }, value: 3 }],
    ['a time stamp', 'm 4.5e+06 1700000000000', { labels: {}, value: 4500000 }],
    ['an exemplar', 'm{a="b"} 3 # {trace_id="c"} 0.5', { labels: { a: 'b' }, value: 3 }],
    ['NaN', 'm NaN', { labels: {}, value: Number.NaN }],
    ['negative infinity', 'm -Inf', { labels: {}, value: Number.NEGATIVE_INFINITY }],
  ])('parses %s', (_, line, series) => {
    expect(parseMetricsText(`# TYPE m gauge\n${line}\n`, null)).toEqual([
      { name: 'm', type: 'gauge', series: [series] },
    ])
  })

  it.each(['m{a="b 1', 'm{a} 1', 'm', 'm x', 'm{a="b"}'])('skips the malformed line %s', (line) => {
    const text = `# TYPE m gauge\n${line}\n# TYPE n gauge\nn 1`
    expect(parseMetricsText(text, null).map((family) => family.name)).toEqual(['n'])
  })

  it('reads an untyped line after an unwanted family', () => {
    const text = '# TYPE a gauge\na{x="1"} 1\na_b 2\n# TYPE c gauge\nc 3\n'
    expect(parseMetricsText(text, new Set(['a_b', 'c'])).map((family) => family.name)).toEqual(['a_b', 'c'])
  })

  it('treats a family with a histogram suffix as a separate family', () => {
    const text = '# TYPE a histogram\na_bucket{le="+Inf"} 1\na_sum 2\na_count 1\n# TYPE b_count gauge\nb_count 7\n'
    expect(parseMetricsText(text, new Set(['b_count']))).toEqual([
      { name: 'b_count', type: 'gauge', series: [{ labels: {}, value: 7 }] },
    ])
  })
})

describe('textOfFamilies', () => {
  it('keeps every line of the wanted families of an API server, and little else', () => {
    const text = fixture('kube-apiserver-1.34.3-first')
    const wanted = new Set([
      'etcd_request_duration_seconds',
      'process_start_time_seconds',
      'go_gc_duration_seconds_sum',
    ])
    const kept = textOfFamilies(Buffer.from(text), wanted)
    const linesOf = (all: string) => all.split('\n').filter((line) => [...wanted].some((name) => line.startsWith(name)))
    expect(linesOf(kept)).toEqual(linesOf(text))
    expect(parseMetricsText(kept, wanted)).toEqual(parseMetricsText(text, wanted))
    expect(kept).not.toContain('\napiserver_request_duration_seconds_bucket')
  })

  it.each([
    ['without a TYPE line', '# TYPE other gauge\nother 1\nmine 2\n# TYPE last gauge\nlast 3\n'],
    ['without a final newline', '# TYPE other gauge\nother 1\n# TYPE mine gauge\nmine 2'],
    [
      'after a label that looks like a comment',
      '# TYPE other gauge\nother{a="ä # TYPE mine"} 1\n# TYPE mine gauge\nmine 2\n#',
    ],
    ['after an empty family', '# TYPE other gauge\n# TYPE mine gauge\nmine 2\n'],
    ['without any comment', 'mine 2\n'],
  ])('keeps a series %s', (_, text) => {
    const wanted = new Set(['mine'])
    const families = parseMetricsText(textOfFamilies(Buffer.from(text), wanted), wanted)
    expect(families).toMatchObject([{ name: 'mine', series: [{ value: 2 }] }])
  })
})
