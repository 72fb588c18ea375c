// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { freePorts } from '../support/network/freePorts'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { temporaryFolder } from '../unit/store/testDatabase'

it('reports churn from metrics alone once a leader has crashed for the second time', async () => {
  const metricsUrls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`)
  const memberArgs = metricsUrls.map((url) => ['--listen-metrics-urls', url])
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'server', failover: true, memberArgs })
  const plane = await startControlPlane({ etcd })
  onTestFinished(() => plane.stop())
  const cluster = {
    name: 'test',
    kubernetes: { kubeconfig: plane.kubeconfig },
    metricsUrls,
    intervals: { metrics: '1s' },
  }
  const configFile = path.join(temporaryFolder(), 'etcdscope.yaml')
  writeFileSync(configFile, JSON.stringify({ clusters: [cluster] }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: configFile })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()

  const crashed: number[] = []
  while (crashed.length < 3 || new Set(crashed).size === crashed.length) {
    const { name } = await until('a healthy cluster', async () => {
      const { leader, quorum } = await get('clusters/test')
      return quorum?.healthy === 3 && leader
    })
    const index = metricsUrls.indexOf(`http://${name}`)
    crashed.push(index)
    await etcd.members[index].kill('SIGKILL')
    await until('another leader', async () => ((await get('clusters/test')).leader?.name ?? name) !== name)
    await until('the member to be missed', async () => (await get('clusters/test')).quorum.healthy < 3)
    await etcd.members[index].start()
  }

  const churn = await until('the alert', async () =>
    (await get('alerts?state=firing')).items.find(({ rule }) => rule === 'etcdUnexplainedLeaderChurn'),
  )
  expect(churn.summary).toMatch(/\d leader changes \(\d unknown\)/)
})
