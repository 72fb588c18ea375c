// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { watchMembers } from '../../support/collector/memberWatching'
import { describeEachEtcd } from '../../support/etcd/describeEachEtcd'
import { type StartEtcdOptions, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls } from '../../support/etcd/etcdSettings'
import { freePorts } from '../../support/network/freePorts'
import { until } from '../../support/until'

/** What the collector stores about a follower that goes away. `maintenance.long` follows it to the notification. */

async function watchedFollower(options: StartEtcdOptions) {
  const cluster = await startEtcd({ members: 3, ...options })
  onTestFinished(() => cluster.stop())
  const members = watchMembers(cluster, { tls: options.tls ? clientTls(cluster) : null })
  onTestFinished(() => members.watch.stop())
  async function settled() {
    await members.settled()
    // The idle connection is opened after a poll, and not within a second after the previous one has ended.
    const total = members.views.length + 5
    await until('more polls', () => members.views.length >= total)
  }
  await settled()
  const follower = cluster.members.find(({ name }) => name !== members.view().leader.name)
  const samples = (metric: string) =>
    members.writer.samples
      .flatMap((one) => one.samples)
      .filter((one) => one.metric === metric && one.labels.member === follower.name)
  const isDown = () => until('the follower to be down', () => !members.member(follower.name).healthy)
  return { members, follower, samples, settled, isDown }
}

describeEachEtcd('a follower of etcd %s', (version) => {
  it.each([undefined, 'server'] as const)('shows how it went away (TLS: %s)', async (tls) => {
    const { follower, samples, settled, isDown } = await watchedFollower({ version, tls })
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      await follower.kill(signal)
      await isDown()
      await follower.start()
      await settled()
    }
    await follower.kill('SIGSTOP')
    await isDown()
    const ends = version === '3.4' && !tls ? ['unknown', 'unknown'] : ['announced', 'unannounced']
    await expect
      .poll(() => samples('etcdscope_member_exits_total').map(({ labels }) => labels.exit))
      .toEqual([...ends, 'unannounced'])
  })

  it('is read and hashed at its new address', async () => {
    const { members, follower, samples, settled, isDown } = await watchedFollower({ version })
    await follower.kill('SIGKILL')
    await isDown()
    const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
    follower.spawn([`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`])
    await settled()
    const skipped = samples('etcdscope_read_probe_failures_total').length + 1
    const failures = () => samples('etcdscope_read_probe_failures_total').slice(skipped, skipped + 2)
    await until('more reads', () => failures().length === 2)
    expect(failures()).toMatchObject([{ value: 0 }, { value: 0 }])
    await expect.poll(() => members.member(follower.name)).toMatchObject({ degraded: null, hash: { agrees: true } })
  })
})
