// @module-tag etcd

import { readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { clusterSnapshot } from '@/lib/contract'
import { withCaveats } from '@/lib/history/common/caveats'
import { authChanges } from '@/lib/query/members/authChanges'
import { startAlerts } from '../../support/alerts/alertEngine'
import { createCollectorHarness, testClusterName } from '../../support/collector/collectorHarness'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { createDatabase, startPostgres } from '../../support/postgresql/postgresServer'
import { runCli } from '../../support/product/runCli'
import { until, untilValue } from '../../support/until'

const root = { user: 'root', password: 'sesame-of-root' }
const own = { user: 'scope', password: 'sesame-of-scope' }

async function watched(options: StartEtcdOptions, databaseUrl?: string) {
  const etcd = await startEtcd(options)
  const harness = await createCollectorHarness(etcd, databaseUrl)
  onTestFinished(() => harness.dispose().finally(etcd.stop))
  const ctl = async (...lines: string[]) => {
    for (const line of lines) await etcd.etcdctl(...line.split(' '))
  }
  const list = async () => {
    const scope = { reader: await harness.reader(), nowMs: Date.now(), version: '' }
    return withCaveats(authChanges)(scope, { cluster: testClusterName, from: '-1h', to: 'now', limit: 100 })
  }
  /** Waits until the recording has caught up with everything before this call. */
  const settled = async () => {
    const [reader, nowMs] = [await harness.reader(), Date.now()]
    await until('the users and roles to be confirmed', async () => {
      const document = (await reader.cluster(testClusterName))?.snapshot?.document
      return clusterSnapshot.safeParse(document).data?.auth?.knownUntilMs > nowMs
    })
  }
  let seen = 0
  /** The changes since the last call, oldest first. */
  const news = async () => {
    await settled()
    const all = (await list()).items.toReversed()
    const fresh = all.slice(seen)
    seen = all.length
    return fresh
  }
  const edits = async () => (await news()).map(({ edit, widens }) => ({ ...edit, ...(widens && { widens }) }))
  const start = async (settings = {}) => {
    await harness.start({ metricsIntervalMs: 250, ...settings })
    await settled()
  }
  const raftEntries = async () => {
    const metrics = await (await fetch(`${etcd.endpoints[0]}/metrics`)).text()
    return Number(/^etcd_server_proposals_committed_total (\d+)/m.exec(metrics)[1])
  }
  const cli = (...args: string[]) => runCli(['auth-changes', ...args], { env: { DATABASE_URL: harness.databaseUrl } })
  return { etcd, harness, ctl, list, settled, news, edits, start, raftEntries, cli }
}

const addReader = [
  `user add ${own.user}:${own.password}`,
  'role add reads',
  'role grant-permission reads read  --from-key',
  `user grant-role ${own.user} reads`,
]

async function recordsGrants(version: StartEtcdOptions['version'], databaseUrl?: string) {
  const { harness, ctl, news, edits, start, cli } = await watched({ version, auth: root }, databaseUrl)
  await ctl('user add shop:sesame-of-shop')
  await start({ auth: root })
  expect(await edits()).toEqual([])
  const alerts = await startAlerts(harness.databaseUrl)
  onTestFinished(alerts.stop)

  const beforeMs = Date.now()
  await ctl('user grant-role shop root')
  const [grant] = await news()
  expect(grant).toMatchObject({ widens: true, edit: { kind: 'role-granted', user: 'shop', role: 'root' } })
  expect(Date.parse(grant.to)).toBeGreaterThan(beforeMs)
  const { alert } = await alerts.step('etcdAccessWidened', 'firing', 0)
  expect(alert.summary).toContain('User shop was granted the role root')
  expect((await cli()).out).toMatch(/wider +User shop was granted the role root/)

  await ctl('user revoke-role shop root')
  expect(await edits()).toEqual([{ kind: 'role-revoked', user: 'shop', role: 'root' }])

  const runningMs = Date.now()
  await news()
  await harness.stop()
  const stoppedMs = Date.now()
  await ctl(
    'user grant-role shop root',
    'user revoke-role shop root',
    'user add ops:sesame-of-ops',
    'user grant-role ops root',
  )
  const restartedMs = Date.now()
  expect((await cli('--json')).out).not.toContain('ops')
  await start({ auth: root })
  const found = await news()
  expect(found.map(({ edit }) => edit)).toEqual([
    { kind: 'unseen', count: 2 },
    { kind: 'user-added', user: 'ops' },
    { kind: 'role-granted', user: 'ops', role: 'root' },
  ])
  expect((await cli()).out).toMatch(/may be wider +2 changes/)
  for (const { from, to } of found) {
    expect(Date.parse(from)).toBeGreaterThan(runningMs)
    expect(Date.parse(from)).toBeLessThanOrEqual(stoppedMs)
    expect(Date.parse(to)).toBeGreaterThanOrEqual(restartedMs)
  }
  // The first alert is still open, and does not hide this one.
  await alerts.step('etcdAccessWidened', 'firing', 0, ({ summary }) => summary.includes('User ops'))
  const steps = (await alerts.steps()).filter((step) => step.alert.rule === 'etcdAccessWidened')
  expect(steps.filter(({ kind }) => kind === 'firing')).toHaveLength(2)
  return harness
}

describeEachEtcd("the history of etcd's users on etcd %s", (version) => {
  it('records and alerts on a grant of root, also during a stop, and stores no password', async () => {
    const { databaseUrl } = await recordsGrants(version)
    const files = ['', '-wal'].map((suffix) => readFileSync(databaseUrl.slice('file:'.length) + suffix, 'latin1'))
    expect(files.join()).toContain('"user":"ops"')
    expect(files.join()).not.toMatch(/sesame|\$2a\$04\$/)
  })

  it('takes a grant that was undone between two reads for possibly wider access, unlike new passwords', async () => {
    const { etcd, harness, ctl, start, settled, edits, cli } = await watched({ version })
    await ctl(...addReader, 'role add root')
    await start({ metricsIntervalMs: 2_000 })
    await settled()
    const alerts = await startAlerts(harness.databaseUrl)
    onTestFinished(alerts.stop)
    // These are far quicker than etcdctl. If a read still falls between them, it sees the grant itself.
    const send = async (...calls: [string, object][]) => {
      for (const [path, body] of calls) {
        const request = { method: 'POST', body: JSON.stringify(body) }
        expect((await fetch(`${etcd.endpoints[0]}/v3/auth/${path}`, request)).status).toBe(200)
      }
    }
    const password: [string, object] = ['user/changepw', { name: own.user, password: 'new' }]
    const sameGrant: [string, object] = ['role/grant', { name: 'reads', perm: { key: 'AA==', range_end: 'AA==' } }]
    await send(password, password, sameGrant)
    expect((await edits()).map(({ kind, widens }) => [kind, widens])).toContainEqual(['unseen', undefined])
    expect((await cli()).out).not.toContain('wider')

    await send(['user/grant', { user: own.user, role: 'root' }], ['user/revoke', { name: own.user, role: 'root' }])
    expect((await edits()).some(({ widens }) => widens)).toBe(true)
    await alerts.step('etcdAccessWidened', 'firing', 0)
  })

  it('adds nothing to the Raft log of a cluster without users, or of an idle one', async () => {
    const { ctl, start, settled, raftEntries, edits, list } = await watched({ version })
    const atStart = await raftEntries()
    await start()
    expect(await raftEntries()).toBe(atStart)
    expect(await list()).toMatchObject({ items: [], readable: true, enabled: false })
    await ctl('user add shop:x')
    expect(await edits()).toEqual([{ kind: 'user-added', user: 'shop' }])
    const idle = await raftEntries()
    for (let round = 0; round < 3; round++) await settled()
    expect(await raftEntries()).toBe(idle)
  })

  it('sees authentication enabled on any member, which moves no revision, and disabled again', async () => {
    const { etcd, ctl, start, edits } = await watched({ version, members: 3 })
    await ctl(`user add root:${root.password}`, 'role add root', 'user grant-role root root')
    await start({ auth: root })
    await ctl(`--endpoints=${etcd.endpoints[2]} auth enable`)
    expect(await edits()).toEqual([{ kind: 'auth-enabled' }])
    await ctl(`--user=root:${root.password} auth disable`)
    expect(await edits()).toEqual([{ kind: 'auth-disabled', widens: true }])
  })

  it('does not take a lost permission for deletions, and finds what changed meanwhile', async () => {
    const { ctl, start, edits, news, list } = await watched({ version, auth: root })
    await ctl(...addReader, 'user grant-role scope root', 'user add shop:x')
    await start({ auth: own })
    await ctl('user revoke-role scope root')
    const deniedMs = Date.now()
    expect(await edits()).toEqual([{ kind: 'unread', count: 1 }])
    const denied = await list()
    expect(denied).toMatchObject({ readable: false, enabled: true })
    expect(denied.caveats).toContainEqual(expect.objectContaining({ kind: 'scope', to: null }))
    await ctl('user grant-role shop root')
    expect(await edits()).toEqual([{ kind: 'unread', count: 1 }])
    await ctl('user grant-role scope root')
    const found = await news()
    expect(found).toMatchObject([
      { edit: { kind: 'unreadable' } },
      { edit: { kind: 'role-granted', user: 'shop' }, widens: true },
    ])
    expect(Date.parse(found[1].from)).toBeLessThan(deniedMs)
    expect((await list()).caveats.map(({ kind }) => kind)).not.toContain('scope')
  })

  it('tells a read-only user that the changes are unknown, and still sees authentication disabled', async () => {
    const { ctl, start, edits, cli } = await watched({ version, auth: root })
    await ctl(...addReader)
    await start({ auth: own })
    const { code, err } = await cli()
    expect(code).not.toBe(0)
    expect(err).toContain("needs etcd's root role")
    await ctl('auth disable')
    expect(await edits()).toEqual([{ kind: 'unreadable' }, { kind: 'auth-disabled', widens: true }])
  })

  it('sees authentication enabled and disabled without credentials', async () => {
    const { ctl, start, list } = await watched({ version })
    await ctl(`user add root:${root.password}`, 'role add root', 'user grant-role root root')
    await start()
    await ctl('auth enable')
    const locked = await untilValue('the denial', list, ({ enabled }) => enabled)
    expect(locked).toMatchObject({ readable: false, items: [{ edit: { kind: 'auth-enabled' } }] })
    await ctl(`--user=root:${root.password} auth disable`)
    const { items } = await untilValue('a read', list, ({ readable }) => readable)
    expect(items.map(({ edit }) => edit.kind)).toEqual(['auth-disabled', 'unreadable', 'auth-enabled'])
  })

  it('sees authentication disabled with only a client certificate, and fails at most one login for a read', async () => {
    const { etcd, ctl, start, edits, list, settled } = await watched({ version, tls: 'mutual', auth: root })
    const { ca, clientCert: cert, clientKey: key } = etcd.certificates
    await start({ tls: { ca, cert, key, serverName: null } })
    expect(await list()).toMatchObject({ readable: true, enabled: true })
    for (let round = 0; round < 3; round++) await settled()
    await ctl('auth disable')
    expect(await edits()).toEqual([{ kind: 'auth-disabled', widens: true }])
    expect(await list()).toMatchObject({ enabled: false })
    const failedLogins = readFileSync(etcd.members[0].logFile, 'utf8').match(/invalid authentication/g) ?? []
    expect(failedLogins).toHaveLength(version === '3.4' ? 1 : 0)
  })

  it.each(['auth disable', 'user grant-role scope root'])('stops advising the root role after %s', async (line) => {
    const { harness, ctl, start } = await watched({ version, auth: root })
    await ctl(...addReader)
    await start({ auth: own, hashIntervalMs: 500 })
    const reader = await harness.reader()
    const advice = async () => JSON.stringify((await reader.cluster(testClusterName)).snapshot.document.restrictions)
    await expect.poll(advice).toContain('Hash checks require the root role')
    await ctl(line)
    await expect.poll(advice, { timeout: 30_000 }).not.toContain('root role')
  })
})

describe('on PostgreSQL', { tags: ['postgresql', 'etcd-3-5'] }, () => {
  it('records and alerts on a grant of root, also during a stop', async () => {
    const server = await startPostgres('fsync=off')
    onTestFinished(server.dispose)
    await recordsGrants('3.5', await createDatabase(server.url))
  })
})
