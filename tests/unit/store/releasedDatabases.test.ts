// @module-tag slow

import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { loadChannels } from '@/lib/alerts/notify/channels/loadChannels'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { incidentDetail } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { clusterItem } from '@/lib/history/members/clusterItem'
import { secretMetadataOf } from '@/lib/history/values/entriesOf'
import { incident } from '@/lib/query/incidents/incidents'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { openAccessStore, openAlertStore, openAuditStore, openReader, openWriter, upgradeDatabase } from '@/lib/store'
import { openTables } from '../../support/history/databaseTables'
import { parseLog, recordedLog } from '../../support/history/recordedLogs'
import { releasedDatabases, unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'
import { change, temporaryFolder } from './testDatabase'

/** The expected content of the fixture for database format 3. The fixtures of later formats build on it. */
const third = {
  changes: 2_754,
  values: 2_531,
  revision: 2_774n,
  head: 'cc4ef4ecc23ff12e99ee4108f264a99036086b2f76f5f31d3e7cda34936c524e',
  rules: ['OursChurn'],
  silences: ['kept for upgrades'],
  channels: [{ name: 'office', fault: null }],
  users: ['ada', 'grace'],
  missingUnder: [['/registry/pods/']],
  requests: { stored: 2_842, head: '127e0391011743c71b7f403080d0a36099269b845888ab244f6a58db70487885' },
  samples: 0,
}

const sixth = {
  ...third,
  changes: 2_757,
  values: 2_533,
  revision: 2_777n,
  head: '0450ad4816565059834a0bcf64fd75ce7742508b49c95f0c2ccbee4fc275b762',
  requests: { stored: 2_845, head: 'd55adb23421943cabd36bc99617eaa4d3c3f940533d4ec9016d8d84cb826211d' },
  samples: 1_440,
}

/** The expected content of each database format's fixture. `head` is its hash chain head, saved when it was created. */
const known = {
  1: {
    changes: 13_149,
    values: 10_440,
    revision: 10_928n,
    head: 'e8b37df8cbffe967f7da3bb51a61f4323542cc143b6d798d880db71980a12bb7',
    rules: ['OursChurn'],
    silences: ['kept for upgrades'],
    channels: [{ name: 'office', fault: null }],
    users: [],
    missingUnder: [],
    requests: null,
    samples: 752,
  },
  2: {
    changes: 873,
    values: 855,
    revision: 874n,
    head: '6c6da87467222f0e58037b391b696d8b6a507853b1bf74e29632606a04d3aa0e',
    rules: ['OursChurn'],
    silences: ['kept for upgrades'],
    channels: [{ name: 'office', fault: null }],
    users: ['ada', 'grace'],
    missingUnder: [],
    requests: null,
    samples: 286,
  },
  3: third,
  4: { ...third, samples: 1_440 },
  5: { ...third, samples: 1_440 },
  6: sixth,
  7: sixth,
  8: sixth,
  9: sixth,
  10: { ...sixth, samples: 1_540 },
  11: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  12: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  13: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  14: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  15: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  16: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  17: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  18: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  19: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  20: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  21: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  22: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  23: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  24: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
  25: { ...sixth, samples: 1_540, rules: ['OursChurn', 'People'] },
}

/** A new installation enables only the first. An upgrade must not disable the others. */
const leaderRules = ['etcdUnexplainedLeaderChurn', 'etcdHighNumberOfLeaderChanges', 'etcdUnplannedLeaderChange']

describe('databases written by released versions', () => {
  it('has a fixture for each format version', () => {
    expect(readdirSync(releasedDatabases).sort()).toEqual([...Object.keys(known), 'README.md'].sort())
  })

  it.each(Object.entries(known))(
    'upgrades format %s without losing data, and accepts new changes',
    async (version, expected) => {
      const { folder, databaseUrl } = unpackDatabase(version, temporaryFolder())
      await upgradeDatabase({ databaseUrl, clock: systemClock })
      const reader = await openReader({ databaseUrl, waitMs: 0 })
      onTestFinished(() => reader.close())
      const [cluster] = await reader.clusters()
      if (cluster === undefined) throw new Error('the record holds no cluster')
      const verified = await reader.verify(cluster, undefined, expected.head)
      expect(verified).toMatchObject({
        checkedChanges: expected.changes,
        checkedValues: expected.values,
        firstBad: null,
        chain: { holdsKnownHead: true },
      })
      // No cluster of a fixture is damaged, so the upgrade must repair none.
      const logged = await reader.operatorLog({ limit: 1_000, beforeSeq: null })
      expect(logged.filter(({ kind, name }) => kind === 'repair' && name !== 'with-repair')).toEqual([])
      expect(cluster.epochs.at(-1)?.storedRevision).toBe(expected.revision)
      const [newest] = await reader.changes(cluster, {}, { order: 'desc', limit: 1, after: null })
      expect(newest?.revision).toBe(expected.revision)

      const gaps = cluster.gaps
      expect(gaps.flatMap(({ keyPrefixes }) => (keyPrefixes === undefined ? [] : [keyPrefixes]))).toEqual(
        expected.missingUnder,
      )
      expect((await reader.auditSpan(cluster))?.requests).toBe(expected.requests?.stored)
      expect(await reader.verifyAudit(cluster)).toMatchObject(
        expected.requests === null ? { pages: 0 } : { head: expected.requests.head, firstBad: null },
      )

      const metrics = (await reader.metricNames(cluster)).map(({ metric }) => metric)
      const series = await reader.samples(cluster, { metrics, afterMs: 0, toMs: systemClock.nowMs() })
      expect(series.flatMap(({ samples }) => samples)).toHaveLength(expected.samples)

      const ruleNames = (await reader.alertRules())
        .filter(({ source }) => source === 'database')
        .map(({ name }) => name)
      expect(ruleNames).toEqual(expected.rules)
      const enabled = effectiveRules(builtInRules, await reader.alertRules()).filter(({ rule }) => rule.enabled)
      expect(enabled.map(({ rule }) => rule.name)).toEqual(expect.arrayContaining(leaderRules))
      expect((await reader.silences(0)).map(({ reason }) => reason)).toEqual(expected.silences)
      const key = readFileSync(path.join(folder, 'channels.key'))
      expect(await loadChannels(reader, [key], [])).toMatchObject(expected.channels)

      const access = await openAccessStore({ databaseUrl })
      onTestFinished(() => access.close())
      expect((await access.users()).map(({ name }) => name)).toEqual(expected.users)

      const writer = await openWriter({ databaseUrl, clock: systemClock })
      onTestFinished(() => writer.close())
      const all = { order: 'asc', limit: 20_000, after: null }
      const ready = (await reader.changes(cluster, {}, all)).filter((one) => /ready/i.test(`${one.key} ${one.summary}`))
      expect(ready.length).toBeGreaterThan(0)
      expect(await reader.changes(cluster, { text: 'ready' }, all)).toEqual(ready)
      const tables = openTables(path.join(folder, 'etcdscope.db'))
      onTestFinished(tables.close)
      expect(tables.cell('SELECT sum(changes) FROM change_block')).toBe(tables.cell('SELECT count(*) FROM change'))

      const ownership = await writer.acquire(cluster, 'test', 60_000, systemClock.nowMs(), () => true)
      if (ownership === null) throw new Error('the lease was refused')
      const { epoch } = await writer.cursor(cluster)
      const next = expected.revision + 1n
      await writer.append({ cluster, epoch, ownership, changes: [change({ revision: next })], through: next })
      expect(await reader.verify(cluster, undefined, expected.head)).toMatchObject({
        checkedChanges: expected.changes + 1,
        firstBad: null,
        chain: { holdsKnownHead: true },
      })
    },
  )

  it('keeps the Secret type, the author candidates and the purge of format 6', async () => {
    const { databaseUrl } = unpackDatabase('6', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const [cluster] = await reader.clusters()
    const secret = await reader.valueAt(cluster, 1, Buffer.from('/registry/secrets/shop/tls'), 2_777n)
    expect(secretMetadataOf(secret)).toEqual({ type: 'kubernetes.io/tls', metadata: { labels: { app: 'shop' } } })
    expect(await reader.authorsOf(cluster, [{ epoch: 1, revision: 2_777n }])).toMatchObject([
      { certainty: 'oneOf', request: { user: 'ada', manager: 'ada-cli' }, alternatives: [{ user: 'grace' }] },
    ])
    expect((await reader.verify(cluster)).purged?.changes).toBeGreaterThan(0)
  })

  it('is reported as having pending migrations, not as missing, before the upgrade', async () => {
    const { databaseUrl } = unpackDatabase('5', temporaryFolder())
    await expect(openReader({ databaseUrl, waitMs: 0 })).rejects.toThrow('has pending migrations')
  })

  it('keeps the scopes, the former name and the archived state of format 7', async () => {
    const { databaseUrl } = unpackDatabase('7', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('renamed-patroni')
    expect(cluster.epochs.map(({ scope }) => scope?.include)).toEqual([undefined, ['/service/']])
    const scope = { reader, nowMs: Date.now(), version: 'test' }
    expect((await clusterItem(scope, cluster)).state).toBe('archived')
    expect(await reader.verify(cluster)).toMatchObject({ checkedChanges: 151, firstBad: null })
    const [leader] = await reader.changes(
      cluster,
      { resources: ['app/leaders'] },
      { order: 'desc', limit: 1, after: null },
    )
    expect(leader.summary).toBe('leader birch → alder')
  })

  it('keeps the log lines of format 8, and recognizes them when they are read again', async () => {
    const { databaseUrl } = unpackDatabase('8', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const [cluster] = await reader.clusters()
    const entries = await reader.logEntries(cluster, { fromMs: 0, toMs: 4e12, limit: 1_000 })
    expect([entries.length, entries.at(-1).kind]).toEqual([202, 'panic'])
    expect(await reader.logSources(cluster)).toMatchObject([{ member: 'm0', type: 'import', lines: 240 }])
    const store = await openAuditStore({ databaseUrl, clock: systemClock })
    onTestFinished(() => store.close())
    expect(await store.appendLog(cluster, parseLog(recordedLog('3.5-m0')).entries)).toMatchObject({ stored: 0 })
  })

  it('keeps the incident of format 9 with its assessments, charts and note', async () => {
    const { databaseUrl } = unpackDatabase('9', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const found = await incident(
      { reader, nowMs: 4e12, version: '' },
      { cluster: 'with-incident-1', id: '20261226T170036Z' },
    )
    expect(incidentDetail.parse(found)).toMatchObject({
      assessments: [{ basis: 'recorded-data' }, { basis: 'later-evidence' }],
      review: { by: 'ada', verdict: 'confirmed' },
    })
    expect([found.causes[0].kind, found.charts.items.length]).toEqual(['disk-full', 12])
  })

  it('keeps the scrapes, the rows with several samples and the rollups of format 10', async () => {
    const { databaseUrl } = unpackDatabase('10', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const [cluster] = await reader.clusters()
    const metrics = ['etcd_server_proposals_pending', 'etcd_network_peer_round_trip_time_seconds']
    const [gauge, histogram] = await reader.samples(cluster, { metrics, afterMs: 0, toMs: 4e12 })
    const indexes = [...Array(50).keys()]
    expect(gauge.samples.map(({ value }) => value)).toEqual(indexes.map((index) => index + 0.5))
    expect(histogram.samples.map(({ counts }) => counts)).toEqual(indexes.map((index) => [index, 1]))
    const [rolled] = await reader.samples(cluster, { metrics, afterMs: 0, toMs: 4e12, rollupMs: 60_000 })
    expect(rolled.samples.map(({ bucket }) => bucket.sum)).toEqual(indexes.slice(0, 20).map((minute) => 4 * minute + 2))
  })

  it('keeps the cursor of a rule, the first read and the weekly silence of format 11', async () => {
    const { databaseUrl } = unpackDatabase('11', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    const alerts = await openAlertStore({ databaseUrl, clock: systemClock })
    onTestFinished(() => Promise.all([alerts.close(), reader.close()]))
    const [cluster] = await reader.clusters()
    expect(cluster.epochs[0].firstReadThrough).toBe(100n)
    expect((await reader.silences(0))[0].schedule).toMatchObject([{ days: [2], timeZone: 'Europe/Berlin' }])
    expect((await alerts.ruleFeeds(cluster.id)).feeds).toMatchObject([
      { document: { cursor: { after: { revision: '2777' } } } },
    ])
  })

  it('keeps the kinds, the marks and the two gaps with one start of format 12', async () => {
    const { databaseUrl } = unpackDatabase('12', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('with-kinds')
    expect(cluster).toMatchObject({
      epochs: [{ epoch: 1 }, { kind: 'restored', fellTo: 2n }],
      gaps: [{ kind: 'lost', fromRevision: 3n }],
      minorGaps: [{ kind: 'minor', fromRevision: 3n }],
    })
    const marked = await reader.changes(cluster, { mark: 'holder-changed' }, { order: 'asc', limit: 9, after: null })
    expect(marked).toMatchObject([{ marks: ['holder-changed'], holders: { from: 'ada', to: null } }])
    const head = '9d6a451c34c9bcbc0cbf2ac207c335f44da5a89b4c5b94f5401c2b50f0b10960'
    expect(await reader.verify(cluster, undefined, head)).toMatchObject({
      firstBad: null,
      chain: { holdsKnownHead: true },
    })
  })

  it('finds the deletion requests of format 10, and keeps the position of a resource that it had not listed', async () => {
    const { databaseUrl } = unpackDatabase('10', temporaryFolder())
    const tables = openTables(databaseUrl)
    onTestFinished(tables.close)
    tables.run(`INSERT INTO resource_cursor VALUES (1, 'shop/pears.example@1700000000000', 7), (1, 'pods', 9)`)
    const writer = await openWriter({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => Promise.all([writer.close(), reader.close()]))
    const [cluster] = await reader.clusters()
    expect(Object.fromEntries(await writer.resourceCursors(cluster, 1))).toEqual({
      'shop/pears.example': { revision: 7n, missingSinceMs: 1_700_000_000_000, isCustom: false },
      pods: { revision: 9n, missingSinceMs: null, isCustom: false },
    })
    const read = (filter) => reader.changes(cluster, filter, { order: 'desc', limit: 500, after: null })
    const requests = await read({ text: 'deletion requested' })
    expect(requests.length).toBeGreaterThan(0)
    expect(await read({ mark: 'deletion-requested' })).toEqual(requests)
  })

  it('tells the connected audit log of format 10 from an import, and starts feeds at its last evaluation', async () => {
    const { databaseUrl, folder } = unpackDatabase('10', temporaryFolder())
    const tables = openTables(path.join(folder, 'etcdscope.db'))
    onTestFinished(tables.close)
    const [imported, connected] = [[1_000], [900_000, 901_000, 902_000, 9_000_000, 9_001_000, 9_002_000]]
    for (const ms of [...imported, ...connected]) {
      tables.rows(`INSERT INTO audit_page (cluster_id, seq, first_ms, last_ms, requests, content, hash)
        VALUES (99, ${ms}, ${ms}, ${ms}, 5, x'', x'') RETURNING id`)
    }
    tables.rows('UPDATE alert_engine SET evaluated_ms = 9003000 RETURNING id')
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const periods = await reader.auditPeriods({ id: 99, name: 'other' })
    expect(periods[0]).toEqual({ connected: false, fromMs: 1_000, toMs: 1_000 })
    expect(periods.filter((one) => one.connected)).toMatchObject([{ fromMs: 900_000, toMs: 9_002_000 }])
    expect(Number(tables.cell('SELECT feeds_from_ms FROM alert_engine'))).toBe(9_003_000)
  })

  it('rolls up the rest of the ten minutes in which format 9 was upgraded', async () => {
    const { databaseUrl } = unpackDatabase('9', temporaryFolder())
    const writer = await openWriter({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => Promise.all([writer.close(), reader.close()]))
    const [cluster] = await reader.clusters()
    const metrics = (await reader.metricNames(cluster)).map(({ metric }) => metric)
    await writer.maintainSamples(1_795_371_000_000)
    for (const rollupMs of [60_000, 600_000]) {
      const series = await reader.samples(cluster, { metrics, afterMs: 0, toMs: 4e12, rollupMs })
      const counts = series.flatMap(({ samples }) => samples.map(({ bucket }) => bucket.count))
      expect(counts.reduce((sum, count) => sum + count)).toBe(known[9].samples)
    }
  })

  it('keeps the routine work and the runs of format 14', async () => {
    const { databaseUrl } = unpackDatabase('14', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('velero')
    const filter = { significances: ['spec'], routine: 'all' }
    const created = await reader.changes(cluster, filter, { order: 'asc', limit: 10, after: null })
    expect(created.map(({ significance, marks }) => [significance, marks])).toEqual(
      Array(2).fill(['status', ['routine-run']]),
    )
    const runs = await reader.trackedAt(cluster, 1, cluster.epochs[0].storedRevision, 'workload')
    expect(runs.map(({ step }) => [step.health, step.run])).toEqual([
      ['Degraded', { series: 'daily', state: 'past', partOf: null }],
      ['Healthy', { series: 'daily', state: 'latest', partOf: null }],
    ])
  })

  it('keeps the replaced head, the merged audit pages and the start of derived data of format 13', async () => {
    const { databaseUrl } = unpackDatabase('13', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('trimmed')
    const head = '481e5d597a72d501af1a760fb0b2a534a6356b2de12fecfcdffac05ec57fe761'
    expect(await reader.verify(cluster, undefined, head)).toMatchObject({
      firstBad: null,
      chain: { holdsKnownHead: true },
    })
    expect(await reader.verifyAudit(cluster)).toMatchObject({ pages: 5, firstBad: null })
    expect(cluster.epochs[0].derivedFromMs).toBeGreaterThan(cluster.epochs[0].lastMs)
  })

  it('reads the sums of format 16', async () => {
    const { databaseUrl } = unpackDatabase('16', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const tables = openTables(databaseUrl)
    tables.run('UPDATE change SET value_bytes = 0')
    tables.close()
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    // The cluster has two writes an hour. Every third is a heartbeat of 200 bytes, and the others have 10.
    const range = { fromMs: Date.UTC(2026, 11, 30), toMs: Date.UTC(2026, 11, 31, 6) }
    expect(await reader.topWriters(await reader.cluster('with-sums'), { by: 'key', ...range, limit: 5 })).toEqual([
      { label: '/app/lock', changes: 20, bytes: 4_000, meaningless: 20 },
      { label: '/app/config', changes: 40, bytes: 400, meaningless: 0 },
    ])
  })

  it('opens the seals of format 17, and knows which fingerprints have another key', async () => {
    const { databaseUrl } = unpackDatabase('17', temporaryFolder())
    const cli = (...args: string[]) =>
      runCli([...args, '--cluster', 'with-seals'], { env: { DATABASE_URL: databaseUrl } })
    for (const at of ['2', '3'])
      expect((await cli('get', '/app/db', '--at', at, '--unseal-field', 'password')).out).toBe('hunter2')
    expect(JSON.parse((await cli('diff', '/app/db', '--json')).out)).toMatchObject({
      incomparable: true,
      changes: [{ path: 'port' }],
    })
  })

  it('keeps the intervals of format 18', async () => {
    const { databaseUrl } = unpackDatabase('18', temporaryFolder())
    const valueAt = (at: string) =>
      runCli(['get', '/app/route', '--at', at, '--cluster', 'with-a-stop'], { env: { DATABASE_URL: databaseUrl } })
    expect((await valueAt('2027-01-04T09:30:00Z')).out).toContain('monday')
    expect((await valueAt('2027-01-04T10:03:00Z')).err).toContain('Choose a revision instead of the time: 2, 3, 4.')
  })

  it('keeps the Kubernetes incident of format 24 with its cause, fix and note', async () => {
    const { databaseUrl } = unpackDatabase('24', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const input = { cluster: 'with-problem', id: '20270108T000113Z-e67a8cfc' }
    expect(incidentDetail.parse(await incident({ reader, nowMs: 4e12, version: '' }, input))).toMatchObject({
      title: 'Deployment shop/payments cannot pull its image',
      to: '2027-01-08T00:05:01.002Z',
      problem: { cause: { user: 'ben@shop.example' }, fix: { user: 'ada@shop.example' } },
      review: { by: 'ada', verdict: 'confirmed' },
    })
  })

  it('keeps the repairs of format 23', async () => {
    const { databaseUrl } = unpackDatabase('23', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('with-repair')
    expect(cluster.gaps).toMatchObject([{ fromRevision: 21n, toRevision: 30n, staleThrough: 60n }])
    expect(await reader.verify(cluster)).toMatchObject({
      firstBad: null,
      repairs: [
        { fromRevision: 21n, outcome: 'gap' },
        { fromRevision: 41n, outcome: 'fetched' },
      ],
    })
  })

  it("keeps the history of etcd's users of format 22", async () => {
    const { databaseUrl } = unpackDatabase('22', temporaryFolder())
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const cluster = await reader.cluster('with-users')
    expect(await reader.authChanges(cluster, { fromMs: 0, toMs: 4e12, limit: 9 })).toMatchObject([
      { widens: true, edit: { kind: 'role-granted', user: 'shop', role: 'root' } },
    ])
    expect(await reader.authState(cluster)).toMatchObject({
      enabled: true,
      access: { users: [{ name: 'root' }, { name: 'shop', roles: ['root'] }] },
    })
  })

  it('purges a database of format 5', async () => {
    const { folder, databaseUrl } = unpackDatabase('5', temporaryFolder())
    const redact = redactOf({ redact: { resources: ['configmaps'] } }, String)
    const settings = { databaseUrl, clusters: [{ name: 'other', kubernetesPrefixes: [], redact }] }
    const fingerprintKey = readFileSync(path.join(folder, 'fingerprint.key'))
    await upgradeDatabase({ databaseUrl, clock: systemClock })
    const reader = await openReader({ databaseUrl, waitMs: 0 })
    onTestFinished(() => reader.close())
    const [cluster] = await reader.clusters()
    const filter = { resources: ['configmaps'], ops: ['delete'] }
    const deletions = await reader.changes(cluster, filter, { order: 'asc', limit: 1_000, after: null })
    // A deletion has no value, but its summary can quote the last one.
    const quoting = deletions.filter(({ summary }) => summary !== 'deleted')
    await purgeHistory({
      secretKeys: [Buffer.alloc(32, 8)],
      settings,
      fingerprintKey,
      apply: true,
      signal: new AbortController().signal,
    })
    const { firstBad, purged, checkedValues, chain } = await reader.verify(cluster, undefined, third.head)
    expect([firstBad, chain.holdsKnownHead, checkedValues + purged.changes - quoting.length]).toEqual([
      null,
      true,
      third.values,
    ])
    expect(await reader.storedValues(cluster, { resources: ['configmaps'], prefixes: [] })).toMatchObject({
      versions: 0,
    })
  })

  it('rejects a database whose migration has a known name but a different checksum', async () => {
    const { databaseUrl } = unpackDatabase('1', temporaryFolder())
    const db = openTables(databaseUrl)
    db.run("UPDATE _prisma_migrations SET checksum = 'of another text' WHERE migration_name LIKE '%_record'")
    db.close()
    const message = /was written by an unreleased version of etcdscope.*Move it aside/
    await expect(openReader({ databaseUrl, waitMs: 0 })).rejects.toThrow(message)
    await expect(openWriter({ databaseUrl, clock: systemClock })).rejects.toThrow(message)
  })
})
