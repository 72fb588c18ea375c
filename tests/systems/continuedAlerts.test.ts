// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { createObjects } from '../support/kubernetes/kubelet'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

/** The path of a built earlier release makes the restart an upgrade from it. */
const checkout = process.env.ETCDSCOPE_TEST_UPGRADE_FROM

it('repeats no firing alert after a restart, and announces each further change', { timeout: 600_000 }, async () => {
  const etcd = await startEtcd({ version: '3.5', tls: 'server', members: 3 })
  const plane = await startControlPlane({ etcd, withControllers: false })
  onTestFinished(() => plane.stop())
  await etcd.makeLeader(etcd.members[0])
  const spec = { containers: [{ name: 'etcd', image: 'etcd' }] }
  await createObjects(
    plane,
    { kind: 'ServiceAccount', metadata: { name: 'default' } },
    { kind: 'Pod', metadata: { name: 'etcd-m3' }, spec },
  )
  const receiver = await startHttpReceiver()
  const fires = { comparison: '>', thresholds: [{ severity: 'warning', value: 0 }] }
  const where = { resources: ['configmaps'], namespaces: ['default'] }
  const config = {
    clusters: [
      { name: 'direct', endpoints: etcd.endpoints, tls: { caFile: etcd.certificates.caFile } },
      { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
    ],
    alerts: {
      allowTargets: ['127.0.0.1'],
      channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url }, groupIntervalMs: 20_000 }],
      rules: [
        { name: 'Counted', measure: { kind: 'changes', where, by: ['name'], window: '1h' }, ...fires },
        { name: 'Always', measure: { kind: 'promql', expr: 'vector(1)' }, ...fires },
      ],
    },
  }
  const env = { ETCDSCOPE_CONFIG: path.join(etcd.folder, 'etcdscope.yaml') }
  writeFileSync(env.ETCDSCOPE_CONFIG, JSON.stringify(config))
  const earlier = await startProduct(env, { checkout })
  onTestFinished(() => earlier.dispose())
  const stateOf = async (name: string) =>
    (await (await fetch(`${earlier.address}/api/v1/clusters/${name}`)).json()).state
  for (const { name } of config.clusters)
    await until(`${name} to be live`, async () => (await stateOf(name)) === 'live')

  const sent = (cluster: string, rule: string) =>
    receiver.requests
      .map(({ body }) => JSON.parse(body))
      .filter(
        ({ groupLabels, status }) =>
          groupLabels.cluster === cluster && groupLabels.alertname === rule && status === 'firing',
      )
      .map(({ title, text }) => `${title}\n${text}`)
  const users: string[] = []
  async function change(user: string) {
    const commands =
      users.push(user) === 1
        ? [
            `create clusterrolebinding admins --clusterrole=cluster-admin --user=${user}`,
            'create configmap flags --from-literal=a=1',
          ]
        : [`set subject clusterrolebinding admins --user=${user}`, `patch configmap flags -p {"data":{"${user}":"1"}}`]
    for (const command of commands)
      await plane.kubectl([...command.split(' '), `--field-manager=${command.includes('flags') ? user : 'kubectl'}`])
  }
  async function expectEachOnce() {
    for (const { name } of config.clusters) {
      for (const rule of ['RBACWidened', 'Counted'])
        await expect
          .poll(() => sent(name, rule), { timeout: 120_000 })
          .toEqual(users.map((user) => expect.stringContaining(user)))
      await expect.poll(() => sent(name, 'Always')).toHaveLength(1)
    }
  }
  await change('before-restart')
  await expectEachOnce()
  await earlier.stop()
  await change('while-stopped')
  const product = await startProduct({ ...env, DATABASE_URL: earlier.databaseUrl })
  onTestFinished(() => product.dispose())
  await expectEachOnce()
  await change('after-restart')
  await expectEachOnce()

  // The status is written as a kubelet does after it has found the container killed.
  await etcd.members[2].kill('SIGKILL')
  const terminated = { exitCode: 137, reason: 'OOMKilled', finishedAt: new Date() }
  const status = {
    containerStatuses: [
      { name: 'etcd', image: 'etcd', imageID: '', ready: false, restartCount: 1, lastState: { terminated } },
    ],
  }
  await plane.kubectl([
    '-n',
    'kube-system',
    'patch',
    'pod',
    'etcd-m3',
    '--subresource=status',
    '-p',
    JSON.stringify({ status }),
  ])
  await expect
    .poll(() => sent('direct', 'etcdIncident').join(), { timeout: 120_000 })
    .toContain('m3 was killed for lack of memory (exit code 137)')
  await expectEachOnce()
})
