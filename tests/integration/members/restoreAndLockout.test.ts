// @module-tag etcd-3-5

import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { healthOf } from '../../../lib/contract'
import { watchMembers } from '../../support/collector/memberWatching'
import { startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'

it('stores the new leader after a restore that uses the same term again', async () => {
  // The member with the shortest election timeout wins the first election.
  const timeout = (isWinner: boolean) => [`--election-timeout=${isWinner ? 500 : 30_000}`]
  const args = ['--initial-election-tick-advance=false']
  const memberArgs = [timeout(true), timeout(false), timeout(false)]
  const cluster = await startEtcd({ version: '3.5', members: 3, failover: true, args, memberArgs })
  onTestFinished(() => cluster.stop())
  const watching = watchMembers(cluster)
  onTestFinished(() => watching.watch.stop())
  await watching.settled()
  const storedLeader = () => watching.writer.polls.at(-1)?.states.find(({ state }) => state === 'leader')
  await expect.poll(storedLeader).toMatchObject({ name: 'm1', term: 2n })

  const file = path.join(cluster.folder, 'backup.db')
  await cluster.etcdctl(`--endpoints=${cluster.endpoints[0]}`, 'snapshot', 'save', file)
  await Promise.all(cluster.members.map((member) => member.kill('SIGKILL')))
  await cluster.restoreSnapshot(file, { memberArgs: [timeout(false), timeout(true), timeout(false)] })

  await until('the new leader', () => storedLeader()?.name === 'm2')
  expect(storedLeader()).toMatchObject({ name: 'm2', term: 2n })
  expect(watching.writer.changes).toEqual([])
})

it('counts no member as down after authentication is enabled, with or without its metrics', async () => {
  const cluster = await startEtcd({ version: '3.5', members: 3 })
  onTestFinished(() => cluster.stop())
  const [unused] = await freePorts(1)
  const both = [watchMembers(cluster), watchMembers(cluster, { metricsUrls: [`http://127.0.0.1:${unused}`] })]
  for (const { watch } of both) onTestFinished(() => watch.stop())
  for (const { settled } of both) await settled()
  for (const command of ['user add root:secret', 'user grant-role root root', 'auth enable'])
    await cluster.etcdctl(...command.split(' '))

  for (const { writer } of both) {
    const lockouts = () =>
      writer.samples.filter(({ samples }) => samples.some(({ labels }) => labels.reason === 'auth'))
    await until('several polls without a user', () => lockouts().length >= 5)
    expect(writer.polls.flatMap(({ states }) => states.filter(({ state }) => state === 'down'))).toEqual([])
  }
  expect(both.map(({ view }) => view().members.map(healthOf).join())).toEqual([
    'healthy,healthy,healthy',
    'unknown,unknown,unknown',
  ])
})
