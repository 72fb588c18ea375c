// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { etcdTransport } from '@/lib/collector/members/etcdTransport'
import type { MemberTransport } from '@/lib/collector/members/memberTransport'
import { systemClock } from '@/lib/core/clock'
import { ScriptedMembers } from '../../simulation/support/outages/scriptedMembers'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'

/** The simulation of outages starts from scripted observations. They must be what real etcd gives the collector. */

const deadlineMs = 1_500
const failureOf = (error) => ({ code: error.code, isRefused: error.detail?.reason === 'refused' })

async function observe(transport: MemberTransport, url: string) {
  const source = transport.connect(url)
  const hasLeaderIn = (families) => families.find(({ name }) => name === 'etcd_server_has_leader').series[0].value
  const [status, read, metrics] = await Promise.all([
    source.status(deadlineMs).then(({ hasLeader, errors }) => ({ hasLeader, errors }), failureOf),
    source.linearizableRead(deadlineMs).then(() => 'served', failureOf),
    transport.scrape(url, AbortSignal.timeout(deadlineMs)).then(hasLeaderIn, () => 'failed'),
  ])
  source.close()
  return { status, read, metrics }
}

it('scripts what real etcd shows of a partition, a freeze, a crash and a start without a quorum', async () => {
  const cluster = await startEtcd({ version: '3.5', members: 3, failover: true, peerLinks: true })
  const real = etcdTransport(clusterSettings(cluster), systemClock)
  onTestFinished(() => Promise.all([real.close(), cluster.stop()]))
  const scripted = new ScriptedMembers(['m1', 'm2', 'm3'])
  const [, second, third] = cluster.members
  const expectAlike = (situation: string) =>
    expect
      .poll(
        async () => {
          const [ofReal, ofScripted] = await Promise.all([
            Promise.all(cluster.endpoints.map((url) => observe(real, url))),
            Promise.all(scripted.members.map(({ url }) => observe(scripted, url))),
          ])
          return JSON.stringify(ofReal) === JSON.stringify(ofScripted) || JSON.stringify({ ofReal, ofScripted })
        },
        { message: situation },
      )
      .toBe(true)
  await expectAlike('healthy')

  const source = real.connect(third.endpoint)
  cluster.links.isolate({ index: 2, id: (await source.status(10_000)).memberId })
  source.close()
  scripted.set('m3', 'partitioned')
  await expectAlike('partition')

  cluster.links.isolate(null)
  scripted.set('m3', 'working')
  await expectAlike('reconnected')

  await third.kill('SIGSTOP')
  scripted.set('m3', 'frozen')
  await expectAlike('freeze')

  await second.kill('SIGKILL')
  scripted.set('m2', 'crashed')
  await expectAlike('crash that takes the quorum')

  await cluster.members[0].kill('SIGKILL')
  scripted.set('m1', 'crashed')
  second.spawn()
  scripted.set('m2', 'working')
  await expectAlike('start without a quorum')
})
