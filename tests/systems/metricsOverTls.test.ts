// @module-tag kubernetes
// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { readSaved } from '@/lib/runtime/connect/savedFile'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { runCli } from '../support/product/runCli'
import { runDoctor } from '../support/product/runDoctor'
import { temporaryFolder } from '../unit/store/testDatabase'

it('uses the certificates of the flags for metrics URLs, also after connecting again without them', async () => {
  const plane = await startControlPlane({ withControllers: false })
  onTestFinished(() => plane.stop())
  const etcd = await startEtcd({ version: '3.5', tls: 'mutual' })
  onTestFinished(() => etcd.stop())
  const { caFile, otherCaFile, clientCertFile, clientKeyFile } = etcd.certificates
  const context = ['--kubeconfig', plane.kubeconfig]
  const flags = [...context, '--metrics-urls', etcd.endpoints[0], '--cert', clientCertFile, '--key', clientKeyFile]
  const folder = temporaryFolder()
  const env = { DATABASE_URL: `file:${folder}/etcdscope.db` }
  const connect = (...args: string[]) => runCli(['connect', '--no-serve', '--name', 'prod', ...args], { env })

  expect((await connect(...flags, '--cacert', otherCaFile)).err).toMatch(/certificate/)
  expect((await connect(...context, '--metrics-urls', 'etcd.invalid:2381', '--cacert', caFile)).err).toContain(
    'https://',
  )
  expect(await connect(...flags, '--cacert', caFile)).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 etcd member'),
  })
  expect((await runDoctor([...flags, '--cacert', caFile])).checks.quota.text).not.toContain('were not read')
  await connect(...context)
  expect(readSaved(folder)).toMatchObject([{ metricsUrls: etcd.endpoints, tls: { caFile } }])
})
