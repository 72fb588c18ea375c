// @module-tag etcd

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ClusterSettings } from '../../../lib/config/settings'
import { systemClock } from '../../../lib/core/clock'
import { createLiveEtcd } from '../../../lib/runtime/liveEtcd'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls, clusterSettings } from '../../support/etcd/etcdSettings'
import { freePorts } from '../../support/network/freePorts'

/** Tests the queries that go directly to etcd: leases, users and the connection check. */

const liveQueries = (settings: ClusterSettings) => createLiveEtcd(() => [{ ...settings, name: 'prod' }], systemClock)

describeEachEtcd('etcd %s with users', (version) => {
  let cluster: EtcdCluster
  const as = (user: string, password: string) => clusterSettings(cluster.endpoints, { auth: { user, password } })

  beforeAll(async () => {
    cluster = await startEtcd({ version, auth: { password: 'for root' } })
    await cluster.etcdctl('role', 'add', 'reader')
    await cluster.etcdctl('role', 'grant-permission', 'reader', 'read', '/app/', '--prefix')
    await cluster.etcdctl('role', 'grant-permission', 'reader', 'readwrite', 'one')
    await cluster.etcdctl('user', 'add', 'ann:for ann')
    await cluster.etcdctl('user', 'grant-role', 'ann', 'reader')
  })
  afterAll(() => cluster?.stop())

  it('lists leases with their keys and remaining TTL', async () => {
    const id = /lease ([0-9a-f]+)/.exec(await cluster.etcdctl('lease', 'grant', '3600'))?.[1] ?? ''
    await cluster.etcdctl('put', `--lease=${id}`, '/locks/a', 'x')
    await cluster.etcdctl('put', `--lease=${id}`, '/locks/b', 'x')
    const { problem, total, items } = await liveQueries(as('root', 'for root')).leases('prod')
    expect({ problem, total }).toEqual({ problem: null, total: 1 })
    expect(items).toMatchObject([
      { leaseId: String(BigInt(`0x${id}`)), grantedTtlSeconds: 3_600, keys: 2, firstKeys: [{ key: '/locks/a' }, {}] },
    ])
    expect(items[0]?.ttlSeconds).toBeGreaterThan(3_000)
  })

  it('lists users and roles for root, and reports the missing permission for other users', async () => {
    const response = await liveQueries(as('root', 'for root')).users('prod')
    expect(response).toMatchObject({
      problem: null,
      enabled: true,
      users: [
        { name: 'ann', roles: ['reader'] },
        { name: 'root', roles: ['root'] },
      ],
    })
    expect(response.roles.find(({ name }) => name === 'reader')?.permissions).toEqual([
      { type: 'read', from: { key: '/app/' }, to: { key: '/app0' }, prefix: true },
      { type: 'readwrite', from: { key: 'one' }, to: null, prefix: false },
    ])
    const refused = await liveQueries(as('ann', 'for ann')).users('prod')
    expect(refused).toMatchObject({ enabled: null, users: [], roles: [] })
    expect(refused.problem).toContain('User ann lacks permission to call UserList')
  })

  it.each([
    ['no user', '', '', 'sign-in', 'requires authentication'],
    ['a wrong password', 'ann', 'wrong', 'sign-in', 'Authentication failed for user ann'],
    ['a user with partial read permission', 'ann', 'for ann', 'permission', 'role grant-permission ROLE read'],
    ['root', 'root', 'for root', null, 'etcd 3.'],
  ])('stops the connection check for %s at the first failing step', async (_, user, password, failing, detail) => {
    const { endpoints } = await liveQueries(as('root', '')).check({ endpoints: cluster.endpoints[0], user, password })
    const steps = endpoints[0]?.steps ?? []
    const failed = steps.find(({ outcome }) => outcome === 'failed')
    expect(failed?.step ?? null).toBe(failing)
    expect(failed ? `${failed.detail}. ${failed.remedy}` : steps.at(-1)?.detail).toContain(detail)
    const after = steps.slice(steps.findIndex(({ outcome }) => outcome === 'failed') + 1)
    if (failing !== null) expect(after.every(({ outcome }) => outcome === 'not-tried')).toBe(true)
  })
})

describe('the connection check', () => {
  let cluster: EtcdCluster
  beforeAll(async () => {
    cluster = await startEtcd({ version: '3.5', tls: 'mutual' })
  })
  afterAll(() => cluster?.stop())

  const failedStep = async (settings: ClusterSettings) => {
    const { endpoints } = await liveQueries(settings).check({ cluster: 'prod' })
    return endpoints[0]?.steps.find(({ outcome }) => outcome === 'failed')
  }

  it('suggests a fix for each failing step', async () => {
    const validTls = clientTls(cluster)
    expect(await failedStep(clusterSettings(cluster.endpoints, { tls: validTls }))).toBeUndefined()
    expect(await failedStep(clusterSettings(cluster.endpoints, { tls: { ...validTls, ca: null } }))).toMatchObject({
      step: 'tls',
      remedy: expect.stringContaining('ETCDCTL_CACERT'),
    })
    const saved = {
      ...clusterSettings(cluster.endpoints, { tls: { ...validTls, ca: null } }),
      origin: 'saved',
    } as const
    expect(await failedStep(saved)).toMatchObject({
      detail: expect.stringContaining('(etcdscope connect --cacert)'),
      remedy: expect.not.stringContaining('ETCDCTL'),
    })
    expect(
      await failedStep(clusterSettings(cluster.endpoints, { tls: { ...validTls, cert: null, key: null } })),
    ).toMatchObject({ step: 'tls', detail: expect.stringContaining('client certificate') })
    const [port] = await freePorts(1)
    expect(await failedStep(clusterSettings([`http://127.0.0.1:${port}`]))).toMatchObject({
      step: 'tcp',
      remedy: expect.stringContaining('--listen-client-urls'),
    })
    expect(await failedStep(clusterSettings(['http://no-such-host.invalid:2379']))).toMatchObject({
      step: 'name',
      remedy: expect.stringContaining('spelling'),
    })
  })

  it.each([
    [{ endpoints: 'http://a b://' }, 'endpoints'],
    [{ endpoints: '10.0.0.1:2379', password: 'x' }, 'password'],
    [{ endpoints: '10.0.0.1:2379', caFile: '/no/such/file' }, 'caFile'],
    [{ user: 'ann', password: 'x' }, 'endpoints'],
    [{ cluster: 'unknown' }, 'cluster'],
  ])('rejects %j and names the invalid field', async (input, subject) => {
    await expect(liveQueries(clusterSettings(cluster.endpoints)).check(input)).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      subject,
    })
  })
})

it('reports that a cluster without endpoints has no etcd connection', async () => {
  const { problem, total } = await liveQueries(clusterSettings([])).leases('prod')
  expect({ total, problem }).toEqual({ total: null, problem: expect.stringContaining('no etcd connection') })
})
