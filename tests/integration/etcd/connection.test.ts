// @module-tag gate
// @module-tag etcd

import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ClusterSettings } from '../../../lib/config/settings'
import { AppError } from '../../../lib/core/errors'
import {
  connectMember,
  findCompactRevision,
  historyTooLarge,
  linearizableRead,
  type MemberConnection,
  RevisionCompactedError,
  readKeyspace,
  scrapeMetrics,
} from '../../../lib/etcd'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { headRevision } from '../../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls, clusterSettings } from '../../support/etcd/etcdSettings'
import { startWatch } from '../../support/etcd/watchSession'
import { freePorts } from '../../support/network/freePorts'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { until } from '../../support/until'

const opened: { close(): void }[] = []
afterAll(() => {
  for (const connection of opened) connection.close()
})

function open(settings: ClusterSettings): MemberConnection {
  const connection = connectMember(settings.endpoints[0] ?? '', settings)
  opened.push(connection)
  return connection
}

async function failureOf(call: Promise<unknown>): Promise<{ code: string; message: string }> {
  const error = await call.then(
    () => new Error('it worked'),
    (cause: unknown) => cause,
  )
  expect(error).toBeInstanceOf(AppError)
  const { code, message } = error instanceof AppError ? error : { code: '', message: String(error) }
  return { code, message }
}

const portOf = (cluster: EtcdCluster) => new URL(cluster.endpoints[0] ?? '').port

describeNewestEtcd('reading from etcd %s', (version) => {
  let cluster: EtcdCluster
  let connection: MemberConnection

  beforeAll(async () => {
    cluster = await startEtcd({ version, members: 3 })
    connection = open(clusterSettings(cluster.endpoints))
  })
  afterAll(() => cluster?.stop())

  it('returns the compaction revision, or 0 if the store was never compacted', async () => {
    expect(await findCompactRevision(connection)).toBe(0n)
    for (let i = 0; i < 6; i++) await cluster.etcdctl('put', 'compact/key', String(i))
    expect(await findCompactRevision(connection)).toBe(0n)
    await cluster.etcdctl('compact', '4')
    await until('the compaction to be known', async () => (await findCompactRevision(connection)) === 4n)
  })

  it('limits the backfill to the newest revisions if the history is too large for the member', async () => {
    const settings = clusterSettings(cluster.endpoints)
    const [after, compacted] = [await headRevision(cluster), await findCompactRevision(connection)]
    for (let i = 0; i < 40; i++) await cluster.etcdctl('put', 'large/key', 'x'.repeat(100_000))
    // etcd commits in batches, so its size can lack the last writes.
    await until('the size of all writes', async () => (await connection.status()).dbSizeInUseBytes > 4_000_000)
    const head = await headRevision(cluster)
    expect(await historyTooLarge(connection, settings, { after, compacted })).toBeNull()
    const limitBytes = 2_000_000
    const found = await historyTooLarge(connection, settings, { after, compacted }, limitBytes)
    // `bytes` is only an estimate from the database size, so the bound is below the 4 MB that were written.
    expect(found?.bytes).toBeGreaterThan(3_500_000)
    const left = Number(head - (found?.through ?? 0n))
    expect(left * 100_000).toBeLessThanOrEqual(limitBytes / 2)
    expect(left).toBeGreaterThan(0)
    // The remaining range is within the limit.
    expect(
      await historyTooLarge(connection, settings, { after: found?.through ?? 0n, compacted }, limitBytes),
    ).toBeNull()
  })

  it('returns the same Status as etcdctl', async () => {
    // The database can grow between the two reads, because etcd commits in batches.
    const { expected, actual } = await until('equal database sizes', async () => {
      const output = await cluster.etcdctl(`--endpoints=${connection.endpoint}`, 'endpoint', 'status', '-w', 'json')
      const [expected] = JSON.parse(output.replace(/:(\d{15,})/g, ':"$1"'))
      const actual = await connection.status()
      return actual.dbSizeBytes === expected.Status.dbSize && { expected, actual }
    })
    expect(actual.version).toBe(cluster.version)
    expect(actual.header.memberId).toBe(BigInt(expected.Status.header.member_id).toString(16))
    expect(actual.header.clusterId).toBe(BigInt(expected.Status.header.cluster_id).toString(16))
    expect(actual.leaderId).toBe(BigInt(expected.Status.leader).toString(16))
    expect(actual.raftTerm).toBe(BigInt(expected.Status.raftTerm))
    expect(actual.dbSizeInUseBytes).toBeGreaterThan(0)
  })

  it('lists the members, which have equal hashes at one revision', async () => {
    const { members } = await connection.memberList()
    expect(members.map((member) => member.name).sort()).toEqual(['m1', 'm2', 'm3'])
    expect(members.flatMap((member) => member.clientUrls).sort()).toEqual([...cluster.endpoints].sort())
    const head = (await linearizableRead(connection)).revision
    const hashes = await Promise.all(
      cluster.endpoints.map(async (endpoint) => {
        const member = connectMember(endpoint, clusterSettings([endpoint]))
        opened.push(member)
        await linearizableRead(member)
        return await member.hashKv(head)
      }),
    )
    expect(new Set(hashes.map(({ hash, compactRevision }) => `${hash} ${compactRevision}`)).size).toBe(1)
    expect(hashes[0]?.hash).toBeGreaterThan(0)
    expect((await connection.alarms()).alarms).toEqual([])
  })

  it('reads the keyspace in pages at one revision while it changes', async () => {
    const client = new Etcd3({ hosts: [...cluster.endpoints] })
    opened.push(client)
    for (let i = 0; i < 60; i++)
      await client
        .put(`pages/${String(i).padStart(2, '0')}`)
        .value('x'.repeat(50_000))
        .exec()
    const revision = await headRevision(cluster)
    const keys: string[] = []
    let pages = 0
    for await (const page of readKeyspace(connection, { revision, pageBytes: 500_000 })) {
      pages++
      keys.push(...page.kvs.map((kv) => Buffer.from(kv.key).toString()))
      expect(page.kvs.every((kv) => kv.modRevision <= revision)).toBe(true)
      await cluster.etcdctl('put', 'pages/10', 'changed')
      await cluster.etcdctl('del', 'pages/50')
    }
    expect(pages).toBeGreaterThan(3)
    expect(keys.filter((key) => key.startsWith('pages/'))).toHaveLength(60)
    expect(keys).toEqual([...keys].sort())
  })

  it('throws RevisionCompactedError if the revision is compacted during the read', async () => {
    const revision = await headRevision(cluster)
    const reading = async () => {
      for await (const _ of readKeyspace(connection, { revision, pageBytes: 100_000 })) {
        await cluster.etcdctl('put', 'pages/compact', 'now')
        await cluster.etcdctl('compact', String(await headRevision(cluster))).catch(() => null)
      }
    }
    await expect(reading()).rejects.toBeInstanceOf(RevisionCompactedError)
  })

  it('scrapes the metrics', async () => {
    const wanted = new Set(['etcd_server_has_leader', 'etcd_disk_wal_fsync_duration_seconds'])
    const families = await scrapeMetrics(connection.endpoint, null, { wanted })
    expect(families.map((family) => [family.name, family.type])).toEqual([
      ['etcd_disk_wal_fsync_duration_seconds', 'histogram'],
      ['etcd_server_has_leader', 'gauge'],
    ])
    expect(families[1]?.series).toEqual([{ labels: {}, value: 1 }])
  })

  it('scrapes behind the path of a proxy, and ignores a path that the member does not serve', async () => {
    const proxy = createServer(async ({ url }, response) => {
      if (url !== '/etcd-0/metrics') return response.writeHead(404).end()
      response.end(await (await fetch(`${connection.endpoint}/metrics`)).text())
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void proxy.close())
    await once(proxy, 'listening')
    const origin = `http://127.0.0.1:${proxy.address().port}`
    const scrape = (url) => scrapeMetrics(url, null, { wanted: new Set(['etcd_server_has_leader']) })
    for (const url of [`${origin}/etcd-0`, `${connection.endpoint}/health`])
      expect(await scrape(url)).toMatchObject([{ series: [{ value: 1 }] }])
    await expect(scrape(`${origin}/etcd-1`)).rejects.toThrow('HTTP status 404')
  })
})

describe('connection errors', () => {
  it('reports a refused connection', async () => {
    const [port] = await freePorts(1)
    const endpoint = `http://127.0.0.1:${port}`
    const refused = { code: 'UNREACHABLE', message: `Connection refused at 127.0.0.1:${port}.` }
    expect(await failureOf(open(clusterSettings([endpoint])).status())).toEqual(refused)
    expect(await failureOf(scrapeMetrics(endpoint, null))).toEqual(refused)
  })

  it('reports a host name that cannot be resolved', async () => {
    const { code, message } = await failureOf(open(clusterSettings(['http://no-such-host.invalid:2379'])).status())
    expect(code).toBe('UNREACHABLE')
    expect(message).toBe('The host name of no-such-host.invalid:2379 cannot be resolved.')
  })

  it('reports a server that accepts connections but never responds', async () => {
    const { createServer } = await import('node:net')
    const server = createServer(() => undefined)
    const port = await new Promise<number>((resolve) => {
      server.listen(0, '127.0.0.1', () => {
        const address = server.address()
        resolve(typeof address === 'object' && address ? address.port : 0)
      })
    })
    try {
      const call = open(clusterSettings([`http://127.0.0.1:${port}`])).status({ deadlineMs: 500 })
      expect(await failureOf(call)).toEqual({
        code: 'UNREACHABLE',
        message: `No response from 127.0.0.1:${port} within 0.5 s.`,
      })
    } finally {
      server.close()
      connect(port, '127.0.0.1').on('error', () => undefined)
    }
  })

  it('fails a call whose signal is aborted', async () => {
    const [port] = await freePorts(1)
    const { code } = await failureOf(
      open(clusterSettings([`http://127.0.0.1:${port}`])).status({ signal: AbortSignal.abort() }),
    )
    expect(code).toBe('UNREACHABLE')
  })
})

describe('TLS', () => {
  let cluster: EtcdCluster
  beforeAll(async () => {
    cluster = await startEtcd({ version: '3.5', tls: 'mutual' })
  })
  afterAll(() => cluster?.stop())

  it('reads, watches and scrapes with CA and client certificate', async () => {
    const tls = clientTls(cluster)
    const settings = clusterSettings(cluster.endpoints, { tls })
    expect((await open(settings).status()).version).toBe(cluster.version)
    expect((await scrapeMetrics(cluster.endpoints[0] ?? '', tls)).length).toBeGreaterThan(50)
    await cluster.etcdctl('put', 'tls/key', '1')
    const watch = startWatch({ settings })
    await watch.through(await headRevision(cluster))
    await watch.stop()
    expect(watch.events).toHaveLength(1)
  })

  it('checks the given server name instead of the address', async () => {
    const named = clusterSettings(cluster.endpoints, { tls: clientTls(cluster, { serverName: 'etcd.test' }) })
    expect((await open(named).status()).version).toBe(cluster.version)
    await expect(scrapeMetrics(cluster.endpoints[0] ?? '', named.tls)).resolves.toBeDefined()
  })

  it.each<[string, () => ClusterSettings, RegExp]>([
    [
      'the wrong CA',
      () =>
        clusterSettings(cluster.endpoints, { tls: clientTls(cluster, { ca: cluster.certificates?.otherCa ?? null }) }),
      /^The certificate of 127\.0\.0\.1:\d+ is not signed by the configured CA \(ETCDCTL_CACERT\)\.$/,
    ],
    [
      'a missing CA',
      () => clusterSettings(cluster.endpoints, { tls: clientTls(cluster, { ca: null }) }),
      /is not signed by a trusted CA/,
    ],
    [
      'a missing client certificate',
      () => clusterSettings(cluster.endpoints, { tls: clientTls(cluster, { cert: null, key: null }) }),
      /requires a client certificate signed by a CA that it trusts \(ETCDCTL_CERT and ETCDCTL_KEY\)\.$/,
    ],
    [
      'a host name mismatch',
      () => clusterSettings(cluster.endpoints, { tls: clientTls(cluster, { serverName: 'other.test' }) }),
      /^The certificate of 127\.0\.0\.1:\d+ does not match the host name/,
    ],
    [
      'an http URL for a TLS endpoint',
      () => clusterSettings([`http://127.0.0.1:${portOf(cluster)}`]),
      /^127\.0\.0\.1:\d+ requires TLS\. Use https:\/\/ in (ETCDCTL_ENDPOINTS|metricsUrls of a configuration file)\.$/,
    ],
  ])('reports %s for calls, scrapes and watches', async (_, settingsOf, pattern) => {
    const settings = settingsOf()
    const failures = [
      await failureOf(open(settings).status()),
      await failureOf(scrapeMetrics(settings.endpoints[0] ?? '', settings.tls)),
    ]
    for (const { code, message } of failures) {
      expect(message).toMatch(pattern)
      expect(code).toBe('TLS')
    }
    const watch = startWatch({ settings })
    expect(await watch.end()).toMatchObject({ code: 'TLS', message: expect.stringMatching(pattern) })
  })

  it('reports an https URL for a plain HTTP endpoint', async () => {
    const plain = await startEtcd({ version: '3.5' })
    try {
      const settings = clusterSettings([`https://127.0.0.1:${portOf(plain)}`], { tls: clientTls(cluster) })
      const { code, message } = await failureOf(open(settings).status())
      expect([code, message]).toEqual(['TLS', expect.stringMatching(/does not use TLS\. Use http:\/\//)])
    } finally {
      await plain.stop()
    }
  })

  it('rejects a certificate that is not PEM or has no key as a bad setting', () => {
    for (const parts of [{ cert: Buffer.from('nonsense') }, { key: null }]) {
      const settings = clusterSettings(cluster.endpoints, { tls: clientTls(cluster, parts) })
      expect(() => open(settings)).toThrow(expect.objectContaining({ code: 'BAD_SETTING' }))
    }
  })
})

describeNewestEtcd('authentication with etcd %s', (version) => {
  let cluster: EtcdCluster
  const auth = { user: 'root', password: 'a right password' }
  beforeAll(async () => {
    cluster = await startEtcd({ version, auth: { password: auth.password }, args: ['--auth-token-ttl', '1'] })
    await cluster.etcdctl('user', 'add', 'reader:reads')
    await cluster.etcdctl('role', 'add', 'narrow')
    await cluster.etcdctl('role', 'grant-permission', 'narrow', 'read', 'a', 'b')
    await cluster.etcdctl('user', 'grant-role', 'reader', 'narrow')
  })
  afterAll(() => cluster?.stop())

  /** Waits for the token's TTL to pass. Polling would not work, because each request extends the token's life. */
  const letTokenExpire = () => sleep(2_500)

  it('renews a token that expired or was lost in a member restart', async () => {
    const connection = open(clusterSettings(cluster.endpoints, { auth }))
    await linearizableRead(connection)
    await letTokenExpire()
    await linearizableRead(connection)
    await cluster.members[0]?.restart()
    await until('the member to respond', () =>
      linearizableRead(connection).then(
        () => true,
        () => false,
      ),
    )
  })

  it('continues a backfill with a new token when the old one expires', async () => {
    for (let i = 0; i < 30; i++) await cluster.etcdctl('put', 'login/key', String(i))
    const head = await headRevision(cluster)
    let waited = false
    const watch = startWatch({
      settings: clusterSettings(cluster.endpoints, { auth }),
      limits: { segmentRevisions: 5n, staggerAboveRevisions: 10n, maxWatchers: 2, firstWatchers: 2, queueEvents: 5 },
      consume: async (item) => {
        if (waited || item.kind !== 'events') return
        waited = true
        await letTokenExpire()
      },
    })
    await watch.through(head)
    await watch.stop()
    expect(watch.events.map((event) => event.modRevision)).toEqual(watch.events.map((_, i) => BigInt(i + 2)))
  })

  it.each<[string, { user: string; password: string } | null, string, RegExp]>([
    [
      'a wrong password',
      { user: 'root', password: 'wrong' },
      'UNAUTHENTICATED',
      /^Authentication failed for user root at /,
    ],
    [
      'an unknown user',
      { user: 'nobody', password: 'x' },
      'UNAUTHENTICATED',
      /^Authentication failed for user nobody at /,
    ],
    ['no user', null, 'UNAUTHENTICATED', /requires authentication. Set ETCDCTL_USER and ETCDCTL_PASSWORD\.$/],
    [
      'a user with partial read permission',
      { user: 'reader', password: 'reads' },
      'PERMISSION_DENIED',
      /^User reader lacks permission to read all keys on .* run: env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=\S+ role grant-permission ROLE read '' --from-key$/,
    ],
  ])('ends the watch for %s with an error that omits the password', async (_, credentials, code, pattern) => {
    const watch = startWatch({ settings: clusterSettings(cluster.endpoints, credentials ? { auth: credentials } : {}) })
    const error = await watch.end()
    expect(error).toMatchObject({ code, message: expect.stringMatching(pattern) })
    if (credentials) expect(String(error)).not.toContain(credentials.password === 'x' ? ' x ' : credentials.password)
  })

  it('ignores credentials if the cluster has authentication disabled', async () => {
    const withoutAuth = await startEtcd({ version })
    try {
      await linearizableRead(open(clusterSettings(withoutAuth.endpoints, { auth })))
    } finally {
      await withoutAuth.stop()
    }
  })
})

describeNewestEtcd('permissions and users on etcd %s', (version) => {
  let cluster: EtcdCluster
  const auth = { user: 'root', password: 'a right password' }
  beforeAll(async () => {
    cluster = await startEtcd({ version, auth })
  })
  afterAll(() => cluster?.stop())

  it('reads and watches with only read permission, and authenticates once for all connections', async () => {
    await cluster.etcdctl('put', 'login/compacted', '1')
    const compacted = await headRevision(cluster)
    await cluster.etcdctl('compact', String(compacted))
    await cluster.etcdctl('put', 'login/later', '1')
    await cluster.etcdctl('role', 'add', 'whole')
    await cluster.etcdctl('role', 'grant-permission', 'whole', 'read', '', '--from-key')
    await cluster.etcdctl('user', 'add', 'watcher:watches')
    await cluster.etcdctl('user', 'grant-role', 'watcher', 'whole')
    const settings = clusterSettings(cluster.endpoints, { auth: { user: 'watcher', password: 'watches' } })
    const before = await committedProposals(cluster)
    const connections = [open(settings), open(settings), open(settings)]
    await Promise.all(connections.map((connection) => linearizableRead(connection)))
    const logins = (await committedProposals(cluster)) - before
    expect(await findCompactRevision(open(settings))).toBe(compacted)
    for await (const page of readKeyspace(open(settings), { revision: compacted }))
      expect(page.revision).toBe(compacted)
    const watch = startWatch({ settings, after: compacted })
    await watch.through(compacted + 1n)
    await watch.stop()
    expect(logins).toBe(1)
  })

  it('continues calls and the watch while authentication is disabled and enabled', async () => {
    const proxy = await startTcpProxy(Number(portOf(cluster)))
    const settings = clusterSettings([proxy.endpoint], { auth })
    const connection = open(settings)
    const after = await headRevision(cluster)
    const watch = startWatch({ settings, after })
    try {
      for (const change of ['disable', 'enable', 'disable', 'enable']) {
        await cluster.etcdctl('auth', change)
        await cluster.etcdctl('put', 'login/changed', change)
        proxy.cut()
        await until('the connection to be back', () => connection.status().catch(() => null))
        await watch.through((await linearizableRead(connection)).revision)
      }
      expect(watch.events.map((event) => event.modRevision - after)).toEqual([1n, 2n, 3n, 4n])
    } finally {
      await watch.stop()
      await proxy.stop()
    }
  })
})

/** Returns the number of committed Raft entries. Each login adds one. */
async function committedProposals(cluster: EtcdCluster): Promise<number> {
  const wanted = new Set(['etcd_server_proposals_committed_total'])
  const families = await scrapeMetrics(cluster.endpoints[0] ?? '', null, { wanted })
  return families[0]?.series[0]?.value ?? Number.NaN
}

describe('alarms', () => {
  it('reports NOSPACE with the member that raised it', async () => {
    const cluster = await startEtcd({ version: '3.5', args: ['--quota-backend-bytes', '4000000'] })
    try {
      const connection = open(clusterSettings(cluster.endpoints))
      const value = 'x'.repeat(100_000)
      await until('the quota to be exceeded', () =>
        cluster.etcdctl('put', 'full/key', value).then(
          () => false,
          () => true,
        ),
      )
      const alarms = await until('the alarm', async () => {
        const raised = (await connection.alarms()).alarms
        return raised.length > 0 && raised
      })
      const { header } = await connection.status()
      expect(alarms).toEqual([{ memberId: header.memberId, type: 'NOSPACE' }])
    } finally {
      await cluster.stop()
    }
  })
})
