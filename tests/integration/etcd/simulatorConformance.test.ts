// @module-tag etcd

import { Etcd3, type ICompare, type IRequestOp } from 'etcd3'
import { expect, it } from 'vitest'
import { systemClock } from '../../../lib/core/clock'
import { compareVersions } from '../../../lib/core/cluster/serverVersion'
import { startSimulatedEtcd } from '../../../lib/simulation'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { asWitnessed, startWatch } from '../../support/etcd/watchSession'
import { bytesOf, seededRandom } from '../../support/generators/seededRandom'

/** Sends the same calls to the simulated etcd and a real one, and compares the responses. */

type Call = (client: Etcd3) => Promise<unknown>

const everything = Buffer.from([0])

/** Generates valid and invalid calls of every kind. They use few keys, so that they affect each other. */
function seededCalls(seed: number, count: number): { readonly what: string; readonly call: Call }[] {
  const random = seededRandom(seed)
  const upTo = (n: number) => Math.floor(random() * n)
  const key = () => (random() < 0.02 ? Buffer.alloc(0) : Buffer.from(`k/${upTo(15)}`))
  /** Picks a range end. A single-key call omits `range_end`, because etcd reads an empty one as "to the end". */
  const end = () => [{}, { range_end: Buffer.from(`k/${upTo(15)}`) }, { range_end: everything }][upTo(3)] ?? {}
  const some = () => random() < 0.5
  const lease = () => (random() < 0.3 ? 1 + upTo(4) : 0)
  const put = () => ({
    key: key(),
    value: random() < 0.1 ? Buffer.alloc(0) : bytesOf(random, upTo(40)),
    lease: lease(),
    prev_kv: some(),
    ignore_value: random() < 0.05,
    ignore_lease: random() < 0.05,
  })
  const deletion = () => ({ key: key(), ...end(), prev_kv: some() })
  const range = () => ({
    key: key(),
    ...end(),
    limit: some() ? 0 : upTo(5),
    revision: some() ? 0 : upTo(count),
    sort_order: upTo(3),
    sort_target: upTo(5),
    keys_only: random() < 0.2,
    count_only: random() < 0.1,
    min_mod_revision: random() < 0.1 ? upTo(count) : 0,
    max_create_revision: random() < 0.1 ? upTo(count) : 0,
  })
  const comparison = (): ICompare => {
    const target = upTo(5)
    const field = ['version', 'create_revision', 'mod_revision', 'value', 'lease'][target] ?? 'version'
    const value = target === 3 ? bytesOf(random, 1) : target === 0 ? upTo(4) : upTo(count)
    return { key: key(), ...(random() < 0.2 ? end() : {}), target, result: upTo(4), [field]: value }
  }
  const operation = (depth: number): IRequestOp => {
    const dice = random()
    if (dice < 0.4) return { request_put: put() }
    if (dice < 0.6) return { request_delete_range: deletion() }
    if (dice < 0.9 || depth > 0) return { request_range: { ...range(), revision: 0 } }
    return { request_txn: transaction(depth + 1) }
  }
  const operations = (depth: number) => Array.from({ length: upTo(4) }, () => operation(depth))
  const transaction = (depth = 0) => ({
    compare: Array.from({ length: upTo(3) }, comparison),
    success: operations(depth),
    failure: operations(depth),
  })
  const callFactories: Record<string, () => Call> = {
    put: () => {
      const request = put()
      return (client) => client.kv.put(request)
    },
    delete: () => {
      const request = deletion()
      return (client) => client.kv.deleteRange(request)
    },
    range: () => {
      const request = range()
      return (client) => client.kv.range(request)
    },
    txn: () => {
      const request = transaction()
      return (client) => client.kv.txn(request)
    },
    compact: () => {
      const revision = upTo(count / 2)
      return (client) => client.kv.compact({ revision, physical: true })
    },
    grant: () => {
      const ID = 1 + upTo(4)
      return (client) => client.leaseClient.leaseGrant({ TTL: 600, ID })
    },
    revoke: () => {
      const ID = 1 + upTo(4)
      return (client) => client.leaseClient.leaseRevoke({ ID })
    },
  }
  const weightedKinds = ['put', 'put', 'put', 'txn', 'txn', 'range', 'range', 'delete', 'grant', 'revoke']
  return Array.from({ length: count }, () => {
    const what = random() < 0.01 ? 'compact' : (weightedKinds[upTo(weightedKinds.length)] ?? 'put')
    return { what, call: (callFactories[what] ?? (() => async () => null))() }
  })
}

/** Returns the response without the fields that identify the server, or the error text. */
async function responseOf(client: Etcd3, call: Call, version: string): Promise<unknown> {
  // The simulator follows etcd 3.5. From 3.7 on, a read of only the keys can leave out their leases.
  const omitsLeases = compareVersions(version, '3.7') >= 0
  try {
    return JSON.parse(
      JSON.stringify(await call(client), (name, value) => {
        if (omitsLeases && name === 'kvs') return value.map((kv) => (kv.value.length > 0 ? kv : { ...kv, lease: '0' }))
        return name === 'cluster_id' || name === 'member_id' || name === 'raft_term' ? undefined : value
      }),
    )
  } catch (error) {
    return String(error)
  }
}

it('returns the same responses and watch events as a real etcd', async () => {
  const real = await startEtcd({ version: '3.5' })
  const simulated = await startSimulatedEtcd({ names: ['m1'], clock: systemClock, random: seededRandom(1) })
  const clients = [real, simulated].map(({ endpoints }) => new Etcd3({ hosts: [...endpoints] }))
  const watches = [real, simulated].map(({ endpoints }) => startWatch({ settings: clusterSettings(endpoints) }))
  try {
    const [one, other] = clients
    if (one === undefined || other === undefined) return
    let revision = 0n
    for (const [i, { what, call }] of seededCalls(7, 500).entries()) {
      const [expected, actual] = await Promise.all(clients.map((client) => responseOf(client, call, real.version)))
      expect(actual, `call ${i}, ${what}`).toEqual(expected)
    }
    revision = BigInt((await one.kv.range({ key: everything })).header.revision)
    await Promise.all(watches.map((watch) => watch.through(revision)))
    const [expected, received] = watches.map((watch) => asWitnessed(watch.events))
    expect(received).toEqual(expected)
    expect(received?.length).toBeGreaterThan(150)
  } finally {
    for (const client of clients) client.close()
    await Promise.all(watches.map((watch) => watch.stop()))
    await Promise.all([real.stop(), simulated.close()])
  }
})
