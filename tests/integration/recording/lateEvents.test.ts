// @module-tag etcd

import { readFile, writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ask, scopeOf } from '../../simulation/support/times/ask'
import {
  type CollectorHarness,
  testClusterName as cluster,
  createCollectorHarness,
} from '../../support/collector/collectorHarness'
import { describeNewestEtcd } from '../../support/etcd/describeEachEtcd'
import { headRevision } from '../../support/etcd/etcdOracle'
import { startEtcd } from '../../support/etcd/etcdServer'
import { startControlPlane } from '../../support/kubernetes/controlPlane'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { runCli } from '../../support/product/runCli'
import { until, untilValue } from '../../support/until'

/** Events that arrive late on a connection that stays open, and a leader change that nobody sees. */

const defaults = { statusIntervalMs: 1_000, commitIntervalMs: 500 }
const portOf = (url: string) => Number(new URL(url).port)

async function harnessFor(endpoints: readonly string[]) {
  const harness = await createCollectorHarness({ endpoints })
  onTestFinished(() => harness.dispose())
  const query = async (name: string, input: object = {}) =>
    ask(scopeOf(await harness.reader(), Date.now()), name, { cluster, ...input })
  return { harness, query }
}

const statusOf = async (harness: CollectorHarness) =>
  (await (await harness.reader()).cluster(cluster))?.snapshot?.document
const untilLive = (harness: CollectorHarness) =>
  until('a live recording', async () => (await statusOf(harness))?.state === 'live')

/** Writes blue, and then green and red during a hang of eight seconds. No answer may take blue for the value in between. */
async function checkHang(
  { harness, query }: Awaited<ReturnType<typeof harnessFor>>,
  key: string,
  write: (value: string) => Promise<unknown>,
  hang: (isOn: boolean) => unknown,
) {
  const versions = async () => (await query('changes', { key, order: 'asc' })).items
  const outdated = async (from: string) =>
    (await query('compare', { prefix: key, from, to: 'now' })).caveats.filter(({ kind }) => kind === 'outdated')
  await write('blue')
  const [blue] = await untilValue('blue', versions, ({ length }) => length === 1)
  await untilValue(
    'a current recording',
    () => outdated(blue.revision),
    ({ length }) => length === 0,
  )

  await hang(true)
  const hung = sleep(8_000)
  const beforeMs = Date.now()
  await write('green')
  const at = new Date().toISOString()
  await sleep(2_000)
  await write('red')
  await hung
  const during = await outdated(blue.revision)
  const storedDuring = await versions()
  await hang(false)
  // The watch may have moved to another member by now.
  expect(during.length > 0 || storedDuring.length === 3).toBe(true)

  const [, green] = await untilValue('red', versions, ({ length }) => length === 3)
  expect(green.atSource).toBe('bound')
  expect(Date.parse(green.writtenBetween.from)).toBeLessThanOrEqual(Date.parse(at))
  expect(Date.parse(green.writtenBetween.to)).toBeGreaterThanOrEqual(beforeMs)
  const value = await query('value', { key, at })
  expect(value.choice?.candidates.map(({ revision }) => revision) ?? [value.modRevision]).toContain(green.revision)
  expect((await query('rollback', { key, at })).choice).toEqual(value.choice)
  const range = await query('changes', { key, from: new Date(beforeMs).toISOString(), to: at })
  expect(range.items.map(({ revision }) => revision)).toContain(green.revision)
  const env = { DATABASE_URL: harness.databaseUrl }
  expect((await runCli(['compare', key, '--from', blue.revision, '--to', at], { env })).code).toBe(1)

  await untilValue(
    'the recording to catch up',
    () => outdated(blue.revision),
    ({ length }) => length === 0,
  )
  await until('an exact time', async () => {
    const { length } = await versions()
    await write(`calm-${length}`)
    return (await untilValue('the write', versions, (all) => all.length > length)).at(-1).atSource === 'observed'
  })
}

describeNewestEtcd('etcd %s', (version) => {
  async function threeMembers() {
    const etcd = await startEtcd({ version, members: 3 })
    onTestFinished(() => etcd.stop())
    await etcd.makeLeader(etcd.members[2])
    return { etcd, ...(await harnessFor(etcd.endpoints)) }
  }

  it('bounds the writes during a hang of the link', async () => {
    const etcd = await startEtcd({ version })
    onTestFinished(() => etcd.stop())
    const proxy = await startTcpProxy(portOf(etcd.endpoints[0]))
    onTestFinished(() => proxy.stop())
    const recording = await harnessFor([proxy.endpoint])
    await recording.harness.start(defaults)
    await untilLive(recording.harness)
    await checkHang(recording, '/app/route', (value) => etcd.etcdctl('put', '/app/route', value), proxy.stall)
  })

  it('bounds the writes while the watched follower is frozen', async () => {
    const { etcd, ...recording } = await threeMembers()
    const [follower, , leader] = etcd.members
    await recording.harness.start(defaults)
    await untilLive(recording.harness)
    expect((await statusOf(recording.harness)).endpoint).toBe(follower.endpoint)
    const write = (value: string) => etcd.etcdctl(`--endpoints=${leader.endpoint}`, 'put', '/app/route', value)
    onTestFinished(() => follower.kill('SIGCONT'))
    await checkHang(recording, '/app/route', write, (isOn) => follower.kill(isOn ? 'SIGSTOP' : 'SIGCONT'))
  })

  it('gives a leader change during a stop its interval', async () => {
    const { etcd, harness, query } = await threeMembers()
    const leads = (name: string) =>
      until(`${name} to lead`, async () => (await statusOf(harness))?.leader?.name === name)
    await harness.start(defaults)
    await leads('m3')
    await harness.recorded(await headRevision(etcd))
    await harness.stop()
    const from = new Date().toISOString()
    await etcd.makeLeader(etcd.members[0])
    const to = new Date().toISOString()
    await sleep(5_000)
    await harness.start(defaults)

    const changes = async () => (await query('leaderChanges', { from, to })).items
    const [change] = await untilValue('the change', changes, ({ length }) => length === 1)
    expect([change.toName, change.earliestAt <= from, change.at >= to, change.revision]).toEqual([
      'm1',
      true,
      true,
      null,
    ])
    await leads('m1')
    expect((await statusOf(harness)).leader.since).toBeNull()
    const { out, err } = await runCli(['leader-changes'], { env: { DATABASE_URL: harness.databaseUrl } })
    expect(out).toMatch(/≈.*m3.*m1/)
    expect(err).toMatch(/The change to m1 was not observed. It happened between .* and /)
  })
})

describe('an API server', { tags: ['kubernetes'] }, () => {
  it('bounds the writes during a hang of the link', async () => {
    const plane = await startControlPlane({ withScheduler: true, electsLeaders: true })
    onTestFinished(() => plane.stop())
    const proxy = await startTcpProxy(portOf(plane.address), 'https')
    onTestFinished(() => proxy.stop())
    const kubeconfig = `${plane.kubeconfig}-proxied`
    await writeFile(kubeconfig, (await readFile(plane.kubeconfig, 'utf8')).replace(plane.address, proxy.endpoint))
    const recording = await harnessFor([])
    await recording.harness.start({ ...defaults, kubernetes: { kubeconfig, context: null } })
    await untilLive(recording.harness)
    const scheduler = { key: '/registry/leases/kube-system/kube-scheduler' }
    await until('some renewals', async () => (await recording.query('changes', scheduler)).items.length > 10)
    const write = (route: string) => {
      const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'route' }, data: { route } }
      return plane.kubectl(['apply', '-f', '-'], JSON.stringify(configMap))
    }
    await checkHang(recording, '/registry/configmaps/default/route', write, proxy.stall)
  })
})
