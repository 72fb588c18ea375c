// @module-tag etcd-3-5

import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { startEtcd } from '../../support/etcd/etcdServer'
import { startTcpProxy } from '../../support/network/tcpProxy'
import { runCli } from '../../support/product/runCli'
import { untilValue } from '../../support/until'

async function recordedThroughTunnel() {
  const targets: number[] = []
  const tunnel = await startTcpProxy(targets)
  // The member advertises the tunnel, so that etcdscope finds no way around it.
  const etcd = await startEtcd({ version: '3.5', memberArgs: [['--advertise-client-urls', tunnel.endpoint]] })
  targets.push(Number(new URL(etcd.endpoints[0]).port))
  const collector = await createCollectorHarness({ endpoints: [tunnel.endpoint] })
  onTestFinished(async () => {
    await collector.dispose()
    await Promise.all([tunnel.stop(), etcd.stop()])
  })
  await collector.start({ logs: etcd.members.map(({ name, logFile }) => ({ member: name, file: logFile })) })
  const status = async (...flags: string[]) =>
    (await runCli(['status', ...flags], { env: { DATABASE_URL: collector.databaseUrl } })).out
  const statusWith = (text: RegExp) =>
    untilValue(
      `a status with ${text}`,
      () => status(),
      (out) => text.test(out),
    )
  await statusWith(/leader +healthy/)
  return { etcd, tunnel, statusWith, json: async () => JSON.parse(await status('--json')) }
}

it.each(['hangs', 'is closed'])('status points to the connection if a tunnel %s', async (fault) => {
  const { tunnel, statusWith, json } = await recordedThroughTunnel()
  if (fault === 'hangs') tunnel.stall(true)
  else await tunnel.stop()
  const out = await statusWith(/Not reachable.*etcdscope recover/s)
  expect(out).toMatch(/unknown +unknown/)
  expect(await json()).toMatchObject([
    { cluster: { quorum: { state: 'unknown', unknown: 1 } }, members: [{ healthy: false, observed: false }] },
  ])
  expect(out).toMatch(/etcdscope check.*etcdscope recover/s)
})

it('status calls a member down whose log shows that it stopped', async () => {
  const { etcd, statusWith, json } = await recordedThroughTunnel()
  await etcd.members[0].kill('SIGTERM')
  const out = await statusWith(/down +unhealthy/)
  expect(out).toContain('Run `etcdscope recover` for a plan.')
  expect(out).not.toContain('etcdscope check')
  expect(await json()).toMatchObject([{ cluster: { quorum: { state: 'lost' } } }])
})
