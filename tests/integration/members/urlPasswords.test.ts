// @module-tag etcd

import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { runDoctor } from '../../support/product/runDoctor'
import { until } from '../../support/until'

it('keeps the password of a member URL out of doctor and the database', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const peerUrl = `127.0.0.1:${(await freePorts(1))[0]}`
  await etcd.etcdctl('member', 'add', 'extra', '--learner', `--peer-urls=http://u:C4n@ry@${peerUrl}`)
  const { out } = await runDoctor(['--endpoints', etcd.endpoints.join()])
  expect(out).not.toContain('C4n')

  const harness = await createCollectorHarness(etcd)
  onTestFinished(() => harness.dispose())
  await harness.start()
  const status = async () => JSON.stringify((await (await harness.reader()).clusters())[0]?.snapshot?.document)
  await until('the learner to be listed', async () => (await status())?.includes(`http://${peerUrl}`))
  const file = harness.databaseUrl.slice('file:'.length)
  for (const path of [file, `${file}-wal`]) expect(readFileSync(path).includes('C4n')).toBe(false)
})
