// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { etcdTransport } from '@/lib/collector/members/etcdTransport'
import { systemClock } from '@/lib/core/clock'
import { startEtcd } from '../../support/etcd/etcdServer'
import { clientTls, clusterSettings } from '../../support/etcd/etcdSettings'

it('an overloaded collector polls with a CA that was rotated after its connection failed', async () => {
  const etcd = await startEtcd({ version: '3.5', tls: 'mutual' })
  onTestFinished(() => etcd.stop())
  const tls = { ...clientTls(etcd), ca: etcd.certificates.clientCert }
  const transport = etcdTransport(clusterSettings(etcd.endpoints, { tls }), systemClock, undefined, () => true)
  const source = transport.connect(etcd.endpoints[0])
  onTestFinished(() => source.close())
  await expect(source.status(60_000)).rejects.toMatchObject({ code: 'TLS' })
  tls.ca = etcd.certificates.ca
  await expect.poll(() => source.status(60_000).catch(() => null)).toMatchObject({ hasLeader: true })
})
