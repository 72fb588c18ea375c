// @module-tag etcd

import { Etcd3, EtcdPermissionDeniedError } from 'etcd3'
import { describe, expect, it, onTestFinished } from 'vitest'
import { accessEdits } from '@/lib/collector/auth/accessEdits'
import { AuthRecorder } from '@/lib/collector/auth/authRecorder'
import { systemClock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { surveyAccess, withMember } from '@/lib/etcd'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { startEtcd } from '../../support/etcd/etcdServer'
import { seededRandom } from '../../support/generators/seededRandom'
import { testDatabase } from '../../unit/store/testDatabase'

const [users, roles] = [
  ['ann', 'bob'],
  ['one', 'two', 'three'],
]
/** There is one in each part into which the ranges below divide the keyspace. */
const probes = ['\0', '0', 'a', 'a1', 'b', 'b1', 'c', 'c1']
const ranges = ['a ', 'b ', 'a b', 'a c', 'b c', 'b \0', 'c \0', '\0 a', '\0 \0'].map((text) => text.split(' '))

describeEachEtcd('edits of users and roles on etcd %s', (version) => {
  it('widen access exactly if etcd then allows a request that it denied', async () => {
    const etcd = await startEtcd({ version, auth: { password: 'x' } })
    const clientOf = (username: string) => new Etcd3({ hosts: [...etcd.endpoints], auth: { username, password: 'x' } })
    const [root, ...clients] = ['root', ...users].map(clientOf)
    onTestFinished(async () => {
      for (const client of [root, ...clients]) client.close()
      await etcd.stop()
    })
    for (const name of users) await root.auth.userAdd({ name, password: 'x' })
    const settings = clusterSettings(etcd.endpoints, { auth: { user: 'root', password: 'x' } })
    const survey = () => withMember(etcd.endpoints[0], settings, systemClock, (one) => surveyAccess(one, settings))
    const isAllowed = (request: Promise<unknown>) =>
      request.then(
        () => true,
        (error) => (error instanceof EtcdPermissionDeniedError ? false : Promise.reject(error)),
      )
    const allowed = () =>
      Promise.all(
        clients.flatMap((client) =>
          probes.flatMap((key) => [isAllowed(client.get(key).exec()), isAllowed(client.put(key).value('').exec())]),
        ),
      )
    const random = seededRandom(230)
    const pick = <T>(list: readonly T[]) => list[Math.floor(random() * list.length)]
    const verdicts = new Set<string>()
    let before = { access: await survey(), allowed: await allowed() }
    for (let step = 0; step < 120; step++) {
      const [user, role, [key, range_end]] = [pick(users), pick(roles), pick(ranges).map((one) => Buffer.from(one))]
      const perm = { key, range_end, permType: pick(['Read', 'Write', 'Readwrite']) }
      const grant = () => root.auth.roleGrantPermission({ name: role, perm })
      const bind = () => root.auth.userGrantRole({ user, role })
      const request = before.access.roles.some(({ name }) => name === role)
        ? pick([
            ...[grant, grant, grant, grant, bind, bind],
            () => root.auth.roleRevokePermission({ role, key, range_end }),
            () => root.auth.userRevokeRole({ name: user, role }),
            () => root.auth.roleDelete({ role }),
          ])
        : () => root.auth.roleAdd({ name: role })
      await request().catch((error) => expect(error.message).toContain('not granted'))
      const after = { access: await survey(), allowed: await allowed() }
      const edits = accessEdits(before.access, after.access)
      const gained = after.allowed.some((now, at) => now && !before.allowed[at])
      const hasEffect = after.allowed.join() !== before.allowed.join()
      expect(edits, `step ${step}`).toMatchObject(hasEffect || edits.length > 0 ? [{ widens: gained }] : [])
      for (const { edit, widens } of edits) verdicts.add(`${edit.kind} ${widens}`)
      before = after
    }
    for (const kind of ['permission-granted', 'role-granted'])
      expect([...verdicts]).toEqual(expect.arrayContaining([`${kind} true`, `${kind} false`]))
  })
})

describe('a cluster in the middle of an upgrade', { tags: ['etcd-3-4', 'etcd-3-5'] }, () => {
  it('keeps its member of etcd 3.4 when the users are read with a certificate', async () => {
    const etcd = await startEtcd({ version: '3.4', members: 3, tls: 'mutual', auth: { password: 'x' } })
    const [first, ...others] = etcd.members
    const { certificates, folder } = etcd
    const { serverCertFile, serverKeyFile, caFile, ca, clientCert: cert, clientKey: key } = certificates
    await etcd.makeLeader(others[0])
    await first.stop()
    const args = [`--cert-file=${serverCertFile}`, `--key-file=${serverKeyFile}`, `--trusted-ca-file=${caFile}`]
    const binary = (await etcdBinary('3.5')).etcd
    const upgraded = new EtcdMember({
      ...first,
      binary,
      folder,
      certificates,
      args: [...args, '--client-cert-auth', '--election-timeout=10000'],
    })
    onTestFinished(() => upgraded.kill('SIGKILL').finally(etcd.stop))
    await upgraded.start()
    const settings = clusterSettings(etcd.endpoints, { tls: { ca, cert, key, serverName: null } })
    const found = await withMember(first.endpoint, settings, systemClock, (one) => surveyAccess(one, settings))
    await etcd.etcdctl(`--endpoints=${others[0].endpoint}`, 'put', 'a', 'b')
    expect(found).toMatchObject({ enabled: true, users: [{ name: 'root' }] })
  })
})

it('reads every five minutes without metrics, and does not confirm the time between', async () => {
  const etcd = await startEtcd({ version: '3.4' })
  onTestFinished(etcd.stop)
  const { writer, reader, cluster, ownership } = await testDatabase()
  let nowMs = 0
  const recorder = new AuthRecorder({
    ...{ writer, cluster, ownership, settings: clusterSettings(etcd.endpoints), signal: new AbortController().signal },
    clock: { ...systemClock, nowMs: () => nowMs },
    failureLog: new FailureLog(expect.unreachable),
    onAllowed() {},
  })
  const scrapeAt = async (minute: number) => {
    nowMs = minute * 60_000
    recorder.noteScrape({ startedMs: nowMs, clusterId: 'c', revision: null, calls: null, endpoints: etcd.endpoints })
    await recorder.settle()
    return reader.authChanges(cluster, { fromMs: 0, toMs: 4e12, limit: 9 })
  }
  await scrapeAt(1)
  await etcd.etcdctl('user', 'add', 'shop:x')
  expect(await scrapeAt(5)).toEqual([])
  expect(await scrapeAt(6)).toMatchObject([{ fromMs: 60_000, toMs: 360_000, edit: { kind: 'user-added' } }])
})
