// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { startEtcd } from '../../support/etcd/etcdServer'
import { checksOf, runDoctor } from '../../support/product/runDoctor'
import { analyze, saved } from '../../unit/cli/savedFiles'

it('gives a saved /metrics page the verdicts of the live member', async () => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const [endpoint] = etcd.endpoints
  for (let count = 0; count < 1_100; count++)
    await (await fetch(`${endpoint}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' })).text()
  const live = (await runDoctor(['--endpoints', endpoint])).checks
  const metrics = await (await fetch(`${endpoint}/metrics`)).text()
  const ofPage = checksOf((await analyze(saved({ metrics }))).input.checks)
  const ids = ['disks', 'compaction', 'defragmentation', 'database-size', 'quota', 'known-bugs', 'unfinished-upgrade']
  const verdicts = (checks) => ids.map((id) => [id, checks[id].status])
  expect(verdicts(ofPage)).toEqual(verdicts(live))
  expect([ofPage.compaction.text, ofPage.disks.status]).toEqual([
    live.compaction.text,
    expect.not.stringMatching('unknown'),
  ])
})
