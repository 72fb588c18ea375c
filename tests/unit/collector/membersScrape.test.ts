import { describe, expect, it } from 'vitest'
import type { ScrapedFamily, ScrapedPoint } from '@/lib/collector/members/memberTransport'
import { samplesBetween } from '@/lib/collector/members/metrics/counterRates'
import { memberScrape, scrapedMemberId, seriesPerMemberLimit } from '@/lib/collector/members/metrics/memberScrape'
import { MetricsScraper } from '@/lib/collector/members/metrics/metricsScraper'

const family = (name: string, ...series: ScrapedPoint[]): ScrapedFamily => ({ name, series })
const one = (value: number, labels: Record<string, string> = {}): ScrapedPoint => ({ labels, value })
const m1 = { id: 'a1', name: 'm1' }
const names = new Map([
  ['a1', 'm1'],
  ['b2', 'm2'],
])

const kept = (families: ScrapedFamily[]) =>
  [...memberScrape(families, m1, names, 1000).series.values()].map((s) => [s.metric, s.kind, s.labels])

describe('stored series of a scrape', () => {
  it('keeps the wanted families, adds the member labels and sorts all labels', () => {
    const labels = { client_api_version: '3.5', member: 'm1', member_id: 'a1', type: 'unary' }
    expect(
      kept([
        family('etcd_server_client_requests_total', one(3, { type: 'unary', client_api_version: '3.5' })),
        family('go_info', one(1)),
      ]),
    ).toEqual([['etcd_server_client_requests_total', 'counter', labels]])
    const [first] = memberScrape(
      [family('etcd_server_client_requests_total', one(3, labels))],
      m1,
      names,
      0,
    ).series.values()
    expect(Object.keys(first?.labels ?? {})).toEqual(['client_api_version', 'member', 'member_id', 'type'])
  })

  const peers: [string, Record<string, string>, Record<string, string>][] = [
    ['etcd_network_peer_sent_bytes_total', { To: 'b2' }, { to: 'm2' }],
    ['etcd_network_peer_received_bytes_total', { From: 'b2' }, { from: 'm2' }],
    ['etcd_network_active_peers', { Local: 'a1', Remote: 'b2' }, { to: 'm2' }],
    ['etcd_network_peer_sent_bytes_total', { To: 'ff' }, { to: 'ff' }],
  ]
  it.each(peers)('labels %s with the peer name: %j', (metric, given, expected) => {
    expect(kept([family(metric, one(1, given))])[0]?.[2]).toEqual({ ...expected, member: 'm1', member_id: 'a1' })
  })

  it('treats counters that etcd declares as gauges as counters', () => {
    expect(kept([family('etcd_disk_wal_write_bytes_total', one(9))])[0]?.[1]).toBe('counter')
  })

  it('counts a sparse series from 0 when it is first used', () => {
    const at = (atMs: number, value: number) =>
      memberScrape(
        [
          family('process_start_time_seconds', one(7)),
          family('grpc_server_handled_total', one(value, { grpc_method: 'Range' })),
        ],
        m1,
        names,
        atMs,
      )
    expect(at(0, 0).series.size).toBe(1)
    const samples = samplesBetween(at(0, 0), at(5000, 3)).filter((s) => s.metric === 'grpc_server_handled_total')
    expect(samples).toMatchObject([{ value: 3, spanMs: 5000 }])
  })

  it('limits the number of series and counts the excess', () => {
    const many = Array.from({ length: seriesPerMemberLimit + 5 }, (_, i) => one(1, { type: String(i) }))
    const scrape = memberScrape([family('etcd_server_client_requests_total', ...many)], m1, names, 0)
    expect(scrape.series.size).toBe(seriesPerMemberLimit)
    expect(scrape.overLimit).toBe(5)
  })

  it('identifies the member from etcd_server_id', () => {
    expect(scrapedMemberId([family('etcd_server_id', one(1, { server_id: 'b2' }))])).toBe('b2')
    expect(scrapedMemberId([])).toBeNull()
  })
})

describe('other values of a scrape', () => {
  const scrapeOf = (...families: ScrapedFamily[]) => memberScrape(families, m1, names, 0)

  it.each([
    { given: 2_147_483_648, quotaBytes: 2_147_483_648 },
    { given: -1, quotaBytes: -1 },
    { given: 0, quotaBytes: null },
  ])('maps a quota of $given to $quotaBytes', ({ given, quotaBytes }) => {
    expect(scrapeOf(family('etcd_server_quota_backend_bytes', one(given))).quotaBytes).toBe(quotaBytes)
  })

  it('reads the alarm gauges by member', () => {
    const alarm = (value: number, server_id: string, alarm_type: string) => one(value, { server_id, alarm_type })
    const raised = [alarm(1, 'a1', 'NOSPACE'), alarm(0, 'b2', 'NOSPACE'), alarm(1, '0', 'CORRUPT')]
    expect(scrapeOf(family('etcd_debugging_server_alarms', ...raised)).alarmReading.gauges).toEqual([
      { alarm: { memberId: 'a1', type: 'NOSPACE' }, value: 1 },
      { alarm: { memberId: 'b2', type: 'NOSPACE' }, value: 0 },
      { alarm: { memberId: '0', type: 'CORRUPT' }, value: 1 },
    ])
  })

  it('reads Raft indexes and revision once the member has a leader and has applied an entry', () => {
    const indexes = (applied: number, leader: number) =>
      scrapeOf(
        family('etcd_debugging_mvcc_current_revision', one(38)),
        family('etcd_server_proposals_applied_total', one(applied)),
        family('etcd_server_proposals_committed_total', one(21)),
        family('etcd_server_has_leader', one(leader)),
      ).indexReading
    expect(indexes(20, 1)).toEqual({ revision: 38n, appliedIndex: 20n, committedIndex: 21n })
    expect(indexes(0, 1)).toBeNull()
    expect(indexes(20, 0)).toBeNull()
  })
})

describe('MetricsScraper', () => {
  it('identifies the member at a separate metrics URL by its ID metric', async () => {
    const logs: string[] = []
    const transport = {
      connect: () => {
        throw new Error('not asked in this test')
      },
      async scrape(url: string) {
        if (url.endsWith(':3')) throw new Error('refused')
        const id = url.endsWith(':1') ? 'a1' : 'ff'
        return [family('etcd_server_id', one(1, { server_id: id })), family('go_goroutines', one(5))]
      },
    }
    const scraper = new MetricsScraper(
      transport,
      ['http://h:1', 'http://h:2', 'http://h:3'],
      () => 0,
      (message) => logs.push(message),
    )
    const targets = [{ ...m1, endpoint: 'http://x:2379' }]
    const round = () => scraper.scrapeAll(targets, new AbortController().signal)
    expect((await round()).map((s) => s.labels)).toEqual([{ member: 'm1', member_id: 'a1' }])
    await round()
    expect(logs.sort()).toEqual([
      'http://h:2/metrics does not belong to a known member',
      'http://h:3/metrics could not be scraped: refused',
    ])
  })
})
