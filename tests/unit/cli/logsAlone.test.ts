// @module-tag replay
// @module-tag exhaustive

import { readdirSync } from 'node:fs'
import { expect, it } from 'vitest'
import { type CauseKind, causeKinds } from '@/lib/contract'
import { falseConfirmations } from '../../support/history/falseStatements'
import { faultFixtures } from '../../support/history/faultRecording'
import { judge } from '../../support/history/scoreFaults'
import { analyze, recording, saved } from './savedFiles'
import { compaction, lateHeartbeat, line, logOf, repeated, slowRead } from './writtenLogs'

/** Checks every cause without metrics or polls, on the logs of real faults where they were recorded. */

const transfer = { 'remote-peer-id': 'cb2fc5dc90c58243', 'snapshot-index': 100_001, bytes: 2_125_824 }
const drift = { 'remote-peer-id': 'cb2fc5dc90c58243', 'clock-drift': '4.1s', rtt: '1ms' }

/** A recording that must get this cause, a written log that must, or the reason why no log shows it. */
const evidence: Record<Exclude<CauseKind, 'unknown'>, string | ReturnType<typeof line>[] | { needs: string }> = {
  'slow-disk': 'slow-leader-disk-1',
  'cpu-starvation': 'starved-leader-2',
  'member-isolated': 'isolated-member-2',
  'member-rejoin': 'elections/flaky-follower-1',
  'quorum-lost': 'two-members-killed-1',
  'member-down': 'changed-address-1',
  'member-crash': 'killed-member-1',
  'member-stopped': 'stopped-member-1',
  'restart-loop': 'restart-loop-1',
  'failed-start': 'unknown-flag-1',
  'expensive-reads': 'unpaginated-lists-1',
  'large-values': 'large-values-2',
  defragmentation: 'slow-defragmentation-1',
  'quota-exceeded': 'exceeded-quota-1',
  'disk-full': 'full-disk-1',
  corruption: 'zeroed-database-pages-1',
  'data-loss': 'emptied-data-directory-1',
  'peer-tls': 'untrusted-peer-certificate-1',
  'client-tls': 'untrusted-server-certificate-1',
  'fd-exhaustion': 'connection-leak-1',
  'membership-change': 'misleading/forced-new-cluster-1',
  'cluster-mismatch': 'member-starts-new-cluster-1',
  'rejected-requests': 'maintenance/other-token-key-2',
  'never-formed': 'cluster-never-formed-1',
  'auth-required': 'enabled-authentication-1',
  compaction: [slowRead(130, 12), compaction(135, 39)],
  'snapshot-transfer': [
    line(100, 'info', 'sending database snapshot', transfer),
    line(104, 'info', 'sent database snapshot', transfer),
  ],
  'clock-drift': repeated(3, (at) => line(100 + 30 * at, 'warn', 'prober found high clock drift', drift)),
  'peer-latency': { needs: 'round trips, because a slow network logs only slow requests' },
  'link-cut': { needs: 'the traffic of each link. The log shows an isolated member' },
  'leader-placement': { needs: 'round trips' },
  'apply-stall': { needs: 'the applied index. The log shows slow requests' },
  'write-flood': { needs: 'the rate of writes, which etcd does not log' },
  'lease-expiry': { needs: 'the counter of expiries, because an expiry is logged like any revocation' },
  'auth-load': { needs: 'the rate of logins, because any delay also makes logins slow' },
  'watcher-leak': { needs: 'the number of watchers' },
  'slow-watchers': { needs: 'the number of slow watchers' },
  'dropped-connections': { needs: 'the counter of ended streams' },
  'traffic-drop': { needs: 'the rate of requests' },
  'memory-growth': { needs: 'the size of the process' },
  'certificate-expired': { needs: 'the certificate. The log shows rejected handshakes' },
  restore: { needs: 'the recorded history' },
  'mass-deletion': { needs: 'the recorded history' },
  stall: { needs: 'polls and the writes of other clients. The log shows slow requests' },
  unreachable: { needs: 'polls' },
  'storage-failure': { needs: 'the API server' },
}

const found = new Map<string, Promise<Awaited<ReturnType<typeof analyze>>>>()
const analyzeRecorded = (name: string) => found.getOrInsertComputed(name, () => analyze(saved(recording(name).logs)))

it('knows of every cause whether a log shows it', () => {
  expect([...Object.keys(evidence), 'unknown'].sort()).toEqual(causeKinds.toSorted())
})

it.each(Object.entries(evidence).filter(([, log]) => typeof log === 'string' || Array.isArray(log)))(
  'puts %s first',
  async (kind, log) => {
    const data = await (Array.isArray(log) ? analyze(saved({ log: logOf('m0', ...log) })) : analyzeRecorded(`${log}`))
    expect(data.described[0]?.causes[0].kind).toBe(kind)
  },
)

it('takes repeated late heartbeats for the cause, and keeps the slow compaction as evidence', async () => {
  const heartbeats = repeated(8, (at) => lateHeartbeat(100 + 4 * at, 0.4))
  const { described } = await analyze(
    saved({ log: logOf('m0', ...heartbeats, slowRead(131, 31), compaction(135, 39)) }),
  )
  expect(described).toMatchObject([{ title: 'Late heartbeats from m0: possibly a slow disk or a lack of CPU' }])
  expect(described[0].facts.map(({ kind }) => kind).sort()).toEqual([
    'late-heartbeat',
    'slow-compaction',
    'slow-request',
  ])
})

it('does not blame large reads that were much quicker than the small ones', async () => {
  const reads = repeated(10, (at) => slowRead(100 + 3 * at, 0.3, 2_000_000))
  const kindOf = async (...lines) => (await analyze(saved({ log: logOf('m0', ...lines) }))).described[0].causes[0].kind
  expect([await kindOf(...reads), await kindOf(...reads, slowRead(120, 12))]).toEqual(['expensive-reads', 'unknown'])
})

/** The logs of these name a true effect of the fault, or the fault with other members. */
const misnamed = [
  'busy-host/isolated-member-1',
  'changed-address-1',
  'cut-link-1',
  'cut-link-2',
  'etcd-3.6/cut-link-36',
  'isolated-member-1',
  'maintenance/replaced-peer-authority-1',
  'slow-disk-in-bare-quorum-1',
  'total-outage-1',
  'unstarted-member-1',
]
const names = readdirSync(faultFixtures, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.json.br'))
  .map((file) => file.replace('.json.br', '').replaceAll('\\', '/'))

it.each(names.filter((name) => !misnamed.includes(name)))('claims nothing false about %s', async (name) => {
  const { truth } = recording(name)
  const { items } = (await analyzeRecorded(name)).listed
  expect(judge(truth, items).grade).not.toMatch(/wrong|paged/)
  expect(falseConfirmations(items, truth)).toEqual([])
  expect(items.filter(({ impact }) => impact.summary === '' || impact.expiredLeases !== undefined)).toEqual([])
})
