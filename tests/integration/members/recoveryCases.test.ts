// @module-tag etcd
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { distributions } from '@/lib/format/recovery/distributions'
import { exportLost } from '@/lib/query/recovery/exportLost'
import { newClusterSteps } from '@/lib/query/recovery/optionSteps'
import { testClusterName } from '../../support/collector/collectorHarness'
import { expectRan } from '../../support/product/recoveryCommands'
import { until } from '../../support/until'
import { isDown, kill, losses, namesOf, optionOf, patienceMs, startRecorded, withoutLeased } from './recordedCluster'

/** Follows the plan in situations that are rarer than those of recovery.test.ts. */

const steps = (plan, id = plan.options[0].id) => [...plan.first, ...optionOf(plan, id).steps]

/** etcd refuses to add a member until all voters have been connected for five seconds. */
const add = (etcdctl, { name, peerUrl }, ...flags: string[]) =>
  until(
    'the member to be added',
    () => etcdctl('member', 'add', name, `--peer-urls=${peerUrl}`, ...flags).catch(() => null),
    patienceMs,
  )

it('brings back binary keys, empty values and large values, and clears the alarm that the survivor had', async () => {
  const { etcd, operator, cli, etcdctl, settle, keys, planWhen, applyLost } = await startRecorded({
    args: [`--quota-backend-bytes=${8 * 1024 ** 2}`],
  })
  const [m1, m2, m3] = etcd.members
  const put = (key: string, bytes: number) =>
    operator.shell(`yes | head -c ${bytes} | etcdctl --endpoints=${m1.endpoint} put "$(printf '${key}')"`)
  await until('the quota to be exceeded', () =>
    put('/filler', 1_000_000).then(
      () => false,
      ({ stderr }) => stderr.includes('database space exceeded'),
    ),
  )
  await settle()
  await m3.stop()
  await etcdctl('del', '/filler')
  await etcdctl('compaction', '--physical', String(await settle()))
  // With several endpoints, etcdctl can send its token to a member that has not applied the login yet.
  for (const { endpoint } of [m1, m2]) await operator.shell(`etcdctl --endpoints=${endpoint} defrag`)
  await etcdctl('alarm', 'disarm')
  await etcdctl('put', '/app/empty', '')
  await put('/app/\\377\\001"\\n.', 10)
  for (const at of [1, 2, 3]) await put(`/app/large/${at}`, 1_000_000)
  await settle()
  const before = await keys()
  await kill(m1, m2)
  const plan = await planWhen('the outage', isDown, '--damaged', namesOf(m1, m2))

  expect(await operator.follow(steps(plan))).toContain('alarm:NOSPACE')
  await settle()
  const repair = await until('the repair', async () => (await cli('recover')).out.split('Clear the NOSPACE alarm')[1])
  for (const command of repair.match(/(?<=^ +)etcdctl .*/gm)) await operator.shell(command)
  await applyLost()
  expect(await keys()).toEqual(before)
})

it('rebuilds on a learner when every voter is gone', async () => {
  const { etcd, operator, etcdctl, write, keys, planWhen, newHost } = await startRecorded()
  const voters = [...etcd.members]
  const learner = await newHost('m4 & *')
  await write()
  const before = await keys()
  await add(etcdctl, learner, '--learner')
  const peers = etcd.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)
  learner.spawn([`--initial-cluster=${peers}`, '--initial-cluster-state=existing'])
  await planWhen(
    'the learner to catch up',
    ({ members }) =>
      members.every(({ name, lastKnown }) => name !== '' && lastKnown?.revision === members[0].lastKnown.revision) &&
      members.length === 4,
  )
  await kill(...voters)
  const plan = await planWhen('the outage', ({ quorum }) => quorum === 'lost', '--gone', namesOf(...voters))

  expect(plan.summary).toContain(`The learner ${learner.name} responds`)
  expect(losses(plan)).toEqual({ [`rebuild:${learner.name}`]: '0', backup: null, history: null })
  await operator.follow(steps(plan), { gone: voters.map(({ name }) => name) })
  expect(await keys()).toEqual(before)
})

it('takes the survivor with the newest disk, although both last reported the same revision', async () => {
  const { etcd, operator, etcdctl, keys, planWhen, stopEtcdscope, startEtcdscope } = await startRecorded({ members: 5 })
  const [m1, m2, ...lost] = etcd.members
  await stopEtcdscope()
  await m1.stop()
  for (let key = 0; key < 30; key++)
    await until('a write', () => etcdctl('put', `/app/late/${key}`, 'new').catch(() => null))
  const before = await keys()
  await etcd.etcdctl(`--endpoints=${m2.endpoint}`, 'get', 'none')
  await m2.stop()
  await kill(...lost)
  await startEtcdscope()
  const plan = await planWhen('the outage', isDown, '--gone', namesOf(...lost))

  expect(plan.options[0]).toMatchObject({ id: 'rebuild', loss: expect.stringContaining('judging by the last reports') })
  const printed = await operator.follow(steps(plan), { gone: lost.map(({ name }) => name) })
  expect(printed).toMatch(/The best copy is m2-/)
  expect(await keys()).toEqual(before)

  // The option for the stale survivor stops at the comparison.
  const { command } = optionOf(plan, `rebuild:${m1.name}`).steps.find(({ text }) => text.startsWith('Compare'))
  await operator.shell('rm rebuild-*.db')
  await expect(operator.shell(command)).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/The best copy is m2-.*not the expected copy/s),
  })
  expectRan('expected survivor', operator.ran)
})

it('rebuilds from the stopped member, and does not replace it, if a majority has started empty', async () => {
  const { etcd, operator, cli, write, keys, planWhen, recorded } = await startRecorded()
  const [m1, m2, m3] = etcd.members
  await write()
  const before = await keys()
  await m3.stop()
  await kill(m1, m2)
  for (const { dataDir } of [m1, m2]) await rm(dataDir, { recursive: true })
  await Promise.all([m1.start(), m2.start()])
  await recorded()
  const plan = await planWhen('the wipe', ({ summary }) => summary.includes('started empty'), '--option', 'rebuild')

  expect((await cli('recover')).out).not.toContain('member remove')
  expect(Object.keys(losses(plan)).sort()).toEqual(['backup', `rebuild:${m3.name}`])
  const rebuild = steps(plan, `rebuild:${m3.name}`)
  expect(rebuild.filter(({ command }) => command?.includes('snapshot save empty-'))).toHaveLength(2)
  await operator.follow(rebuild.slice(0, -1))
  expect(await keys()).toEqual(before)
})

it('rebuilds a member whose second voter was added and never started', async () => {
  const { etcd, operator, etcdctl, write, keys, planWhen } = await startRecorded({ members: 1 })
  await write()
  const before = await keys()
  await add(etcdctl, { name: 'mistake', peerUrl: 'http://127.0.0.1:1' })
  const plan = await planWhen('the outage', ({ quorum, members }) => quorum === 'lost' && members.length === 2)

  expect(plan.options[0].steps.map(({ text }) => text).join()).toContain('choose a rebuild instead')
  await operator.follow(steps(plan, `rebuild:${etcd.members[0].name}`))
  expect(await keys()).toEqual(before)
})

it('rebuilds a member that has a separate WAL directory, and keeps the old one', async () => {
  const disk = await mkdtemp(path.join(tmpdir(), 'wal disk '))
  onTestFinished(() => rm(disk, { recursive: true, force: true }))
  const { etcd, operator, write, keys, planWhen } = await startRecorded({ members: 1, args: [`--wal-dir=${disk}/wal`] })
  await write()
  const before = await keys()
  await kill(...etcd.members)
  // A refusal at a local address can also be a closed tunnel, so the quorum is unknown.
  const outage = await planWhen('the outage', ({ members }) => members[0].state === 'silent')
  expect(outage.quorum).toBe('unknown')
  const plan = steps(outage, `rebuild:${etcd.members[0].name}`)

  await expect(operator.follow(plan)).rejects.toThrow('member/wal')
  await operator.follow(plan, { variables: { WAL_DIR: `${disk}/wal/` } })
  expect(await keys()).toEqual(before)
  expect((await readdir(disk)).sort()).toEqual(['wal', expect.stringMatching(/^wal\.old-/)])
})

it('restores a compressed backup on new hosts with new addresses', async () => {
  const { etcd, operator, write, keys, planWhen, newHost, applyLost } = await startRecorded()
  const old = [...etcd.members]
  const backup = path.join(etcd.folder, 'backup.db.gz')
  await operator.shell(`etcdctl --endpoints=${old[0].endpoint} snapshot save b.db && gzip < b.db > ${backup}`)
  await write()
  const before = await keys()
  await kill(...old)
  for (const { dataDir } of old) await rm(dataDir, { recursive: true })
  const flags = ['--gone', namesOf(...old), '--backup', backup]
  expect((await planWhen('the outage', isDown, ...flags)).notes.join()).toContain('--new-address')

  const addresses = []
  for (const { name } of old) {
    const { endpoint, peerUrl } = await newHost(name)
    addresses.push(`${name}=127.0.0.1:${new URL(endpoint).port}:${new URL(peerUrl).port}`)
  }
  await operator.follow(steps(await planWhen('the outage', isDown, ...flags, '--new-address', addresses.join())), {
    backup,
  })
  await applyLost()
  expect(await keys()).toEqual(withoutLeased(before))
})

it.for([undefined, '3.5.9'])(
  'takes the names and URLs of members that only their metrics describe from variables, if they report version %s',
  async (version, { skip }) => {
    const { etcd, operator, etcdctl, write, keys } = await startRecorded({ members: 1 })
    await write()
    const before = await keys()
    const [{ name, peerUrl, endpoint }] = etcd.members
    skip(version !== undefined && etcd.version.startsWith('3.4.'), 'etcd 3.4 has no etcdutl.')
    const situation = {
      cluster: { name: testClusterName, source: 'apiserver', dbSizeBytes: null },
      members: [{ id: 'a1', name: '10.0.0.1:2381', state: 'responding', clientUrls: [], peerUrls: [] }],
      distribution: distributions.plain,
      version: version ?? etcd.version,
      highestRevision: 10n,
      token: 'recovery-1-c1',
    }
    const plan = newClusterSteps(situation, { kind: 'rebuild', expected: null })
    const aliases = { [name]: '10.0.0.1:2381' }
    await expect(operator.follow(plan, { aliases })).rejects.toThrow('NAME_OF_10_0_0_1_2381')
    expect(etcd.members[0].pid).not.toBeNull()

    const variables = {
      NAME_OF_10_0_0_1_2381: name,
      PEER_URL_OF_10_0_0_1_2381: peerUrl,
      CLIENT_URL_OF_10_0_0_1_2381: endpoint,
    }
    await operator.follow(plan, { aliases, variables })
    expect(await etcdctl('member', 'list')).toContain(`${name}, ${peerUrl}`)
    expect(await keys()).toEqual(before)
    expectRan('variables', operator.ran)
    if (version !== undefined) expectRan('old etcdutl', operator.ran)
  },
)

it("follows a restore to below its token's Raft index, and refuses too many lost keys without reading their values", async () => {
  const { etcd, operator, cli, etcdctl, settle, recorded, reader, stopEtcdscope, startEtcdscope } = await startRecorded(
    {
      members: 1,
      args: ['--max-txn-ops=30000'],
    },
  )
  const [backup, txn] = ['backup.db', 'txn'].map((name) => path.join(etcd.folder, name))
  await etcdctl('snapshot', 'save', backup)
  await writeFile(txn, `\n${Array.from({ length: 20_100 }, (_, key) => `put /many/${key} v\n`).join('')}\n\n`)
  await operator.shell(`etcdctl --endpoints=${etcd.endpoints} --command-timeout=2m txn < ${txn}`)
  // Each call logs in, which takes an entry of the Raft log.
  for (let login = 0; login < 30; login++) await etcdctl('get', 'none')
  await stopEtcdscope()
  await startEtcdscope()
  await etcdctl('put', '/app/last', 'new')
  await settle()
  await etcd.restoreSnapshot(backup, { token: 'restored' })
  await recorded()

  const stored = await reader()
  const valueAt = vi.fn(stored.valueAt.bind(stored))
  const scope = {
    reader: new Proxy(stored, { get: (_, name) => (name === 'valueAt' ? valueAt : stored[name]) }),
    nowMs: Date.now(),
  }
  const exported = exportLost(scope, await stored.cluster(testClusterName), { format: 'txn-script', at: 'now' })
  await expect(exported).rejects.toThrow('more than 20,000 keys')
  expect(valueAt.mock.calls.length).toBeLessThan(100)
  expect(await cli('export', '--lost')).toMatchObject({
    out: '',
    err: expect.stringMatching(/^etcdscope: .*20,000 keys/),
  })
})
