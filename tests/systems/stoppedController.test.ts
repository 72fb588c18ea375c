// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { createHurriedClock } from '../support/product/hurriedClock'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it('lists a killed controller manager as a problem and notifies, directly and through a kubeconfig', async () => {
  const plane = await startControlPlane({ withScheduler: true, electsLeaders: true })
  onTestFinished(() => plane.stop())
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    { name: 'kube', kubernetes: { kubeconfig: await documentedAccount(plane) } },
  ]
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const receiver = await startHttpReceiver()
  const alerts = {
    allowTargets: ['127.0.0.1'],
    channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }],
  }
  writeFileSync(config, JSON.stringify({ clusters, alerts }))
  const clock = createHurriedClock(plane.etcd.folder)
  const product = await startProduct({ ...clock.env, ETCDSCOPE_CONFIG: config })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
  const problemOf = async (name: string) =>
    (await get(`${name}/triage`)).items.find(({ subject }) => subject.text === 'kube-controller-manager')
  for (const { name } of clusters) {
    await until('a live recording', async () => (await get(name)).state === 'live')
    expect(await problemOf(name)).toBeUndefined()
  }

  await plane.killControllerManager()
  for (const { name } of clusters)
    expect(await clock.hurry((ms) => until('the problem', () => problemOf(name), ms))).toMatchObject({
      severity: 'critical',
      symptom: expect.stringMatching(/^No instance renews its Lease/),
    })

  const sent = () =>
    receiver.requests
      .flatMap(({ body }) => JSON.parse(body).alerts)
      .filter(({ labels }) => labels.alertname === 'ControlPlaneComponentStopped')
      .map(({ annotations }) => `${annotations.summary}. ${annotations.description}`)
      .sort()
  await clock.hurry(
    (timeout) =>
      expect
        .poll(sent, { timeout })
        .toEqual(
          clusters.map(({ name }) =>
            expect.stringMatching(`^${name}: kube-controller-manager has not [^]* not scaled`),
          ),
        ),
    200_000,
  )

  // Without a recording, it is unknown whether the controller manager has returned.
  await plane.stopComponents()
  const incidents = () => get('kube/incidents?about=kubernetes')
  await until('the caveat', async () => (await incidents()).caveats.some(({ kind }) => kind === 'outdated'))
  expect((await incidents()).items).toContainEqual(
    expect.objectContaining({ title: expect.stringContaining('kube-controller-manager'), to: null }),
  )
}, 400_000)

it('names a killed scheduler in explain and Workloads', async () => {
  const plane = await startControlPlane({ withScheduler: true, electsLeaders: true })
  onTestFinished(() => plane.stop())
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const clusters = [{ name: 'kube', kubernetes: { kubeconfig: await documentedAccount(plane) } }]
  writeFileSync(config, JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/kube${route}`)).json()
  await until('a live recording', async () => (await get('')).state === 'live')
  await until('the scheduler to lead', async () => (await plane.kubectl(['get', 'leases', '-A'])).includes('scheduler'))

  await plane.killScheduler()
  await plane.kubectl(['create', 'deployment', 'web', '--image=web:1'])
  await expect
    .poll(async () => (await get('/workloads?insight=true')).items)
    .toMatchObject([{ name: 'web', healthMessage: expect.stringContaining('kube-scheduler') }])
  expect(await get('/explain?key=/registry/deployments/default/web')).toMatchObject({
    state: 'problem',
    causes: expect.arrayContaining([expect.objectContaining({ kind: 'Lease', name: 'kube-scheduler' })]),
  })
}, 300_000)
