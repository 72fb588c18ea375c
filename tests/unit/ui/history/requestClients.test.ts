import { describe, expect, it } from 'vitest'
import {
  clientSeries,
  describeFailingWatches,
  failingClientHeadline,
  topReaderHeadline,
} from '@/app/_screens/history/requests/prepareClients'

const client = {
  user: 'system:serviceaccount:monitoring:pod-exporter',
  tool: 'pod-exporter 0.3.1',
  agent: 'pod-exporter/0.3.1',
  verb: 'list',
  resource: 'pods',
  everywhere: true,
  requests: 1_200,
  failed: 0,
  tookMs: 9_000,
  points: [[60_000, 20] as [number, number]],
}
const watch = { ...client, verb: 'watch', requests: 90, failed: 80 }

describe('client summaries on the requests screen', () => {
  it('names the client with the most cluster-wide lists', () => {
    const few = { ...client, tool: 'deploy-bot 2.0', requests: 3 }
    const named = { ...client, tool: 'kubectl v1.36.4', everywhere: false, requests: 9_999 }
    expect(topReaderHeadline([few, named, client])).toBe(
      'pod-exporter 0.3.1 lists all pods most often: 1,200 times in this range',
    )
    expect(topReaderHeadline([named])).toBe('No client listed a whole resource in this range')
  })

  it('names the client with the most failed watches, unless there are only a few', () => {
    expect(describeFailingWatches([client, { ...watch, failed: 12 }, watch])).toBe(
      '80 times a watch of pods by pod-exporter 0.3.1 was restarted within a minute.',
    )
    expect(
      describeFailingWatches([
        { ...watch, failed: 3 },
        { ...client, failed: 500 },
      ]),
    ).toBe('')
  })

  it('draws a minute without a request as zero, unless it is outside the audit log', () => {
    const logged = { requests: 20, from: '1970-01-01T00:01:30Z', to: '1970-01-01T00:02:30Z' }
    const [series] = clientSeries([client], { fromMs: 0, toMs: 240_000 }, logged)
    expect(series?.points).toEqual([
      [0, null],
      [60_000, 20],
      [120_000, 0],
      [180_000, null],
    ])
  })
})

it('names a client whose requests keep failing in the headline, but not a controller that lists a deleted kind', () => {
  const deletedKind = { ...client, resource: 'widgets.example.com', requests: 14, failed: 14 }
  const evictions = { ...client, user: 'alice', verb: 'create', resource: 'pods/eviction', requests: 176, failed: 176 }
  expect(failingClientHeadline([client, deletedKind, watch])).toBeNull()
  expect(failingClientHeadline([client, deletedKind, evictions, { ...client, user: 'alice' }])).toBe(
    '176 of 176 requests by alice to create pods/eviction failed in this range',
  )
  expect(failingClientHeadline([{ ...client, failed: client.requests }])).toContain('to list pods failed')
  expect(topReaderHeadline([deletedKind])).toBe('No client listed a whole resource in this range')
})
