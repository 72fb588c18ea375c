// @module-tag slow

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { changesResponse, endpoints, historyResponse } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { workload } from '@/lib/query/workloads/detail'
import { openReader, openWriter } from '@/lib/store'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { liveStatus } from '../../support/history/liveStatus'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'
import { change, testDatabase } from '../store/testDatabase'
import { clusterOf, threeMembers } from '../ui/membersFixtures'

/** Runs the query commands in this process against the recorded history of a Kubernetes cluster. */

let folder = ''
let env: Record<string, string> = {}
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-cli-'))
  env = { DATABASE_URL: unpackDatabase('1', folder).databaseUrl }
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** No collector runs for this database. */
const outdated = 'Warning: The cluster is not being recorded. Recorded state is shown as of 2026-12-17T19:17:48Z.\n'

const run = (line: string, columns?: number) =>
  runCli(line.split(' '), { env, ...(columns === undefined ? {} : { columns }) })

describe('history', () => {
  it.each(['/registry/deployments/media/thumbnailer', 'deploy/media/thumbnailer', 'Deployment/thumbnailer -n media'])(
    'shows who changed what in %s',
    async (key) => {
      const { code, out } = await run(`history ${key} --limit 2`)
      expect(code).toBe(0)
      expect(out.split('\n')[0]).toMatch(/^TIME\((UTC|local)\) +REVISION +AUTHOR +CHANGE$/)
      expect(out.split('\n')[1]).toMatch(/^≈\d+ Nov \d\d:\d\d:\d\d +10786 +kubectl-set +image thumb: 1 → 2$/)
      expect(out.trimEnd().split('\n')).toHaveLength(3)
    },
  )

  it('prints the API response as JSON', async () => {
    const { out } = await run('history deploy/media/thumbnailer --limit 3 --json')
    expect(historyResponse.parse(JSON.parse(out)).items.map(({ revision }) => revision)[0]).toBe('10786')
  })

  it('exits with code 3 for an unknown key', async () => {
    expect(await run('history no/such')).toEqual({
      code: 3,
      out: '',
      err: `${outdated}etcdscope: No version of this key is recorded.\n`,
    })
  })
})

describe('rollback', () => {
  it('prints the diff of the latest change and the command that reverts it', async () => {
    const { code, out } = await run('rollback deploy/media/thumbnailer --dry-run')
    expect(code).toBe(0)
    expect(out.match(/^[-+] .*/gm)).toEqual([
      expect.stringMatching(/^- +image: .*:2$/),
      expect.stringMatching(/^\+ +image: .*:1$/),
    ])
    expect(out).toMatch(
      /\nkubectl --context "\$\{CONTEXT_OF_\w+:\?\}" patch deployment\.v1\.apps\/thumbnailer .*:1"}]'\n$/,
    )
  })

  it('rejects a namespace without a point in time', async () => {
    expect((await run('rollback -n media')).err).toContain('Specify KEY, or --namespace and --at.')
  })
})

describe('changes', () => {
  it('lists the newest last, and hides status updates and heartbeats by default', async () => {
    const revisions = (out: string) =>
      [...out.matchAll(/^≈?\d+ \w{3} \S+ +(\d+)/gm)].map(([, revision]) => Number(revision))
    const quiet = revisions((await run('changes --limit 4')).out)
    const all = revisions((await run('changes --limit 4 --all')).out)
    expect(quiet).toEqual([10786, 10788, 10789, 10790])
    expect(all).toEqual([10925, 10926, 10927, 10928])
  })

  it('prints a range of any length as one JSON change per line', async () => {
    const { out } = await run('changes --from 2026-11-22T12:04Z --to 2026-11-22T12:18Z --all -o json')
    const items = out.trimEnd().split('\n')
    expect(changesResponse.shape.items.parse(items.slice(0, 5).map((line) => JSON.parse(line)))).toHaveLength(5)
    expect(items.length).toBeGreaterThan(10_000)
  })

  it('keeps each change on one line of the screen', async () => {
    const { out } = await run('changes --limit 50', 80)
    const lines = out.trimEnd().split('\n')
    expect(lines).toHaveLength(51)
    expect(lines.filter((line) => [...line].length > 80)).toEqual([])
  })
})

describe('changes of several clusters', () => {
  let ownEnv: Record<string, string> = {}
  beforeAll(async () => {
    const { databaseUrl } = unpackDatabase('2', folder)
    ownEnv = { DATABASE_URL: databaseUrl }
    const writer = await openWriter({ databaseUrl, clock: systemClock })
    const cluster = await writer.ensureCluster('other', 'etcd', false)
    const ownership = await writer.acquire(cluster, 'test', 60_000, systemClock.nowMs())
    if (ownership === null) throw new Error('the fresh lease was refused')
    const changes = [2n, 3n].map((revision) => change({ revision, atMs: systemClock.nowMs(), summary: 'written' }))
    await writer.append({ cluster, epoch: 1, ownership, changes, through: 3n })
    await writer.close()
  })
  const runOnAll = (line: string) => runCli(line.split(' '), { env: ownEnv })

  it('lists all clusters together and names the cluster of each change', async () => {
    const { code, out, err } = await runOnAll('changes --limit 3')
    expect(code).toBe(0)
    expect(out.split('\n')[0]).toMatch(/^TIME\(UTC\) +CLUSTER +REVISION/)
    expect([...out.matchAll(/ (demo|other) +(\d+) /g)].map((found) => found.slice(1))).toEqual([
      ['demo', '874'],
      ['other', '2'],
      ['other', '3'],
    ])
    expect(err).toContain('There are older changes')
    const lines = (await runOnAll('changes --limit 2 -o json')).out.trimEnd().split('\n')
    expect(lines.map((line) => JSON.parse(line).cluster)).toEqual(['other', 'other'])
  })

  it('matches a prefix with or without the leading slash', async () => {
    const { out } = await runOnAll('changes app/key- --limit 1 -o json')
    expect(JSON.parse(out)).toMatchObject({ cluster: 'other', key: '/app/key-3' })
  })

  it('rejects --follow without a cluster', async () => {
    expect(await runOnAll('changes --follow')).toMatchObject({ code: 2, out: '' })
  })
})

describe('get, diff and blame', () => {
  it('prints current and past values like kubectl', async () => {
    const now = await run('get deploy/media/thumbnailer')
    expect(now.out).toMatch(/^apiVersion: apps\/v1\nkind: Deployment\nmetadata:\n {2}name: thumbnailer\n/)
    expect(now.out).toContain('image: media/thumb:2\n')
    expect(now.out).not.toContain('managedFields')
    expect((await run('get deploy/media/thumbnailer --at 10785')).out).toContain('image: media/thumb:1\n')
  })

  it('writes raw bytes to a pipe, but not to a terminal', async () => {
    expect((await run('get cm/looks-like --raw')).out).toMatch(/^k8s\0/)
    expect(await run('get cm/looks-like --raw', 80)).toMatchObject({ code: 2, out: '' })
  })

  it('compares versions with the exit codes of diff', async () => {
    const changed = await run('diff deploy/media/thumbnailer')
    expect(changed.code).toBe(1)
    expect(changed.out).toMatch(/^--- \/registry\/deployments\/media\/thumbnailer\trevision 9564\n/)
    expect(changed.out.match(/^[-+] .*image: .*/gm)).toEqual([
      '-          image: media/thumb:1',
      '+          image: media/thumb:2',
    ])
    expect(await run('diff deploy/media/thumbnailer --from 10900 --to 10920')).toMatchObject({ code: 0, out: '' })
    expect(await run('diff deploy/media/thumbnailer --from 10900')).toEqual({ code: 1, out: '', err: outdated })
    expect((await run('diff deploy/media/none')).code).toBe(3)
  })

  it('names the option that shows the latest edit behind a status update', async () => {
    const status = await run('diff deploy/media/mid-rollout')
    expect(status.out).not.toMatch(/^[-+] .*image: /m)
    const [, option] = /For the latest edit, add (.+)\.$/m.exec(status.err) ?? []
    const edit = await run(`diff deploy/media/mid-rollout ${option}`)
    expect(edit.out).toMatch(/^- .*image: .*:1\n\+ .*image: .*:2$/m)
    expect(edit.err).not.toContain('status update')
  })

  it('attributes each line', async () => {
    const { out } = await run('blame deploy/media/thumbnailer')
    expect(out).toMatch(/^ +10786 .* kubectl-set +image: media\/thumb:2$/m)
  })
})

it('keys lists one level or all keys at any revision', async () => {
  const top = await run('keys /registry/ --at 800')
  expect(top.out).toMatch(/^ +\d+ +[\d.]+ [KM]iB +\/registry\/configmaps\/$/m)
  expect(top.err).toBe('')
  const all = await run('keys registry/configmaps/iot-edge/ -R')
  expect(all.out).toMatch(/^ +1 .* 10717 +\/registry\/configmaps\/iot-edge\/looks-like$/m)
  expect(all.err).toBe(
    `${outdated}Showing /registry/configmaps/iot-edge/ because there are no keys under registry/configmaps/iot-edge/.\n`,
  )
})

it('keys --search shows the line that matched, or how many keys it searched', async () => {
  const found = await run('keys registry/deployments/ --search THUMBNAILER')
  expect(found.out).toMatch(/^ *\d+ +\/registry\/deployments\/media\/thumbnailer +metadata\.name: thumbnailer$/m)
  expect(found.err).toContain('Showing /registry/deployments/')
  const none = await run('keys /registry/secrets/ --search zzyzx')
  expect(none.out).toBe('')
  expect(none.err).toMatch(/Redacted values .* were not searched.*No value matches in \d+ keys/s)
})

it('compare shows the differences under a prefix with the exit codes of diff', async () => {
  const { code, out } = await run('compare /registry/configmaps/iot-edge/ --from 10700')
  expect(code).toBe(1)
  expect(out).toMatch(/^changed +cm\/iot-edge\/looks-like /m)
  const unchanged = 'compare /registry/configmaps/iot-edge/ --from 10800'
  expect(await run(`${unchanged} --to 10920`)).toEqual({ code: 0, out: '', err: '' })
  expect(await run(unchanged)).toEqual({ code: 1, out: '', err: outdated })
})

it('gives the creation of a workload that never became ready as its suspected cause', async () => {
  // The command derives the workloads of this old database.
  await run('workloads -n media')
  const reader = await openReader({ databaseUrl: env.DATABASE_URL })
  onTestFinished(() => reader.close())
  const [{ name: cluster }] = await reader.clusters()
  const input = {
    cluster,
    kind: 'Deployment',
    namespace: 'media',
    name: 'captions',
    ...endpoints.workload.query.parse({}),
  }
  const { cause } = await workload({ reader, nowMs: Date.now(), version: '' }, input)
  expect(cause).toMatchObject({ change: { revision: '774', op: 'create' }, changeIsSuspect: true })
})

it('workloads lists problems first, for the present or a past revision', async () => {
  const { out, err } = await run('workloads --status Failed -n media')
  expect(out).toMatch(/^deploy\/media\/captions +Degraded +0\/2 .*not ready: asr$/m)
  expect(out.trimEnd().split('\n')).toHaveLength(3)
  expect(err).toMatch(/ not converged: /)
  expect((await run('workloads --kind Deployment -n media --at 800 --json')).out).toContain('"revision": "800"')
})

it('alerts lists firing alerts by default', async () => {
  expect((await run('alerts')).out.match(/WorkloadRolloutFailed/g)).toHaveLength(3)
  expect((await run('alerts --state resolved')).err).toBe('No alert is resolved.\n')
})

it('verify checks the hash chain and a saved head hash', async () => {
  const head = 'e8b37df8cbffe967f7da3bb51a61f4323542cc143b6d798d880db71980a12bb7'
  const { code, out } = await run(`verify --head=${head.toUpperCase()}`)
  expect(code).toBe(0)
  expect(out.split('\n').slice(0, 5)).toEqual([
    'prod: 13149 changes and 10440 values checked, stored up to revision 10928 of epoch 1, 0 gaps',
    `  intact: 18 links, head ${head}`,
    '  save the head hash to verify this history later (verify --head=...)',
    `  contains ${head}: the history up to that hash was not truncated`,
    "  not checked: deleted or swapped authors, the audit log against a saved head, marks such as routine work, the counts of charts, workload states, metrics, members, etcd's log, and its users and roles",
  ])
  const replaced = await run(`verify --head=${'0'.repeat(64)}`)
  expect(replaced.code).toBe(1)
  expect(replaced.out).toContain('BROKEN: no hash chain contains 000')
})

it('export writes the same file as the download', async () => {
  const { out } = await run('export /registry/configmaps/iot-edge/ --at 10700 --format ndjson')
  const items = out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(items.map(({ key }) => key)).toContain('/registry/configmaps/iot-edge/gateway')
  expect((await run('export /registry/configmaps/iot-edge/')).out).toMatch(/^(#.*\n)*(---\n)?apiVersion: v1\n/m)
})

it.each([
  [1n, /^(?![\s\S]*\bgaps?\b)/],
  [3n, /\b1 gap\b/],
])('status counts a gap from revision %i only if it lies within the recording', async (fromRevision, expected) => {
  const { writer, cluster, ownership, databaseUrl, append } = await testDatabase()
  if (fromRevision > 1n) await append([change({ revision: 2n })])
  const gap = { kind: 'lost', reason: 'compacted', fromRevision, toRevision: 9n, atMs: Date.now() }
  await writer.finishResync(cluster, 1, ownership, { through: 9n, gap })
  await writer.writeStatusDocument(cluster, liveStatus(Date.now()))
  expect((await runCli(['status'], { env: { DATABASE_URL: databaseUrl } })).out).toMatch(expected)
})

it('status lists the alerts that it counts, and one row for a rule about changes', async () => {
  const [{ cluster, members, firing }] = JSON.parse((await run('status --json')).out)
  const changes = ['1', '2', '3'].map((changeId) => ({ ...firing[0], ruleId: 'edits', changeId, summary: 'an edit' }))
  const server = await startHttpReceiver()
  for (const items of [[cluster], members, [{ ...firing[0], summary: 'a fault' }, ...changes], [], []])
    server.responses.push({ body: JSON.stringify({ items, nextCursor: null, caveats: [], truncated: false }) })
  const { out } = await runCli(['status'], { env: { ETCDSCOPE_URL: server.url } })
  expect(out.match(/\d firing|a fault|(\(.*\) )?an edit/g)).toEqual(['2 firing', 'a fault', '(1 of 3) an edit'])
})

it.each([
  ['a notice', { labels: { auth_change: '7' } }, 0],
  ['an alert', {}, 1],
])('status --check of a healthy cluster with %s that is critical', async (_, fields, code) => {
  const [{ cluster, members, firing }] = JSON.parse((await run('status --json')).out)
  const healthy = { ...cluster, ...clusterOf(threeMembers()), freshness: {} }
  const alert = { ...firing[0], severity: 'critical', ...fields }
  const server = await startHttpReceiver()
  for (const items of [[healthy], members, [alert], [], []])
    server.responses.push({ body: JSON.stringify({ items, nextCursor: null, caveats: [], truncated: false }) })
  const result = await runCli(['status', '--check', '--json'], { env: { ETCDSCOPE_URL: server.url } })
  expect([result.code, JSON.parse(result.out)[0].firing]).toEqual([code, [alert]])
})

it('status fits on one screen, and --check exits with 1 if a cluster needs attention', async () => {
  const { code, out } = await run('status --check', 80)
  expect(code).toBe(1)
  expect(out).toMatch(/^prod {2}/)
  expect(out).toContain('4 firing')
  expect(out.split('\n').length).toBeLessThan(24)
  expect((await run('status')).code).toBe(0)
})

it.each([
  ['status --cluster prdo', 3, 'Cluster "prdo" was not found. Did you mean "prod"?'],
  ['changes --from 2026-02-31', 2, '--from is not a valid calendar date.'],
  ['changes --limit many', 2, '--limit must be a positive integer.'],
  ['changes --op remove', 2, ''],
])('%s exits with code %i', async (line, code, message) => {
  const result = await run(line)
  expect(result.code).toBe(code)
  expect(result.err).toContain(message)
  expect(result.err.trimEnd().split('\n')).toHaveLength(1)
})
