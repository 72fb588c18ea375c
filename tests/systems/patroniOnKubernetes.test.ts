// @module-tag etcd
// @module-tag kubernetes
// @module-tag patroni
// @module-tag postgresql

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { startPatroni } from '../support/postgresql/patroni'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

it.each([
  ['endpoints', 'orders'],
  ['configmaps', 'orders-leader'],
])('stores only the renewals of the lock in %s as heartbeats', { timeout: 400_000 }, async (resource, lock) => {
  const plane = await startControlPlane({ withControllers: false })
  onTestFinished(() => plane.stop())
  const configFile = path.join(plane.etcd.folder, 'etcdscope.yaml')
  const tls = { caFile: plane.etcd.certificates.caFile }
  writeFileSync(configFile, JSON.stringify({ clusters: [{ name: 'prod', endpoints: plane.etcd.endpoints, tls }] }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: configFile })
  onTestFinished(() => product.dispose())
  const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/prod${route}`)).json()
  await until('the recording', async () => (await get('')).state === 'live')

  await plane.kubectl(['create', 'serviceaccount', 'default'])
  for (const name of ['alder', 'birch'])
    await plane.kubectl(['run', name, '--image=patroni', '--labels=app=orders,cluster-name=orders'])
  const kubeconfig = await plane.kubectl(['config', 'view', '--raw', '--flatten'])
  const patroni = await startPatroni({ kubeconfig, usesEndpoints: resource === 'endpoints' })
  onTestFinished(() => patroni.stop())
  await patroni.start('alder')
  await patroni.start('birch')
  await patroni.streaming('alder', 'birch')
  await patroni.patronictl('edit-config', '--force', '-s', 'ttl=25')
  const annotationsOf = async (name: string) =>
    JSON.parse(await plane.kubectl(['get', resource, name, '-o', 'json'])).metadata.annotations
  await until('the new ttl', async () => (await annotationsOf(lock)).ttl === '25')
  await plane.kubectl(['annotate', resource, lock, 'team=shop'])
  await patroni.patronictl('switchover', '--leader', 'alder', '--candidate', 'birch', '--force')
  await patroni.ready('birch', 'primary')

  const promoted = await plane.kubectl(['get', resource, lock, '-o', 'jsonpath={.metadata.resourceVersion}'])

  const changesOf = async (name: string) =>
    (await get(`/changes?resource=${resource}&name=${name}&order=asc&limit=1000`)).items
  const changes = await until('renewals by the new leader', async () => {
    const found = await changesOf(lock)
    const takeover = found.findIndex(({ revision }) => Number(revision) >= Number(promoted))
    return takeover > 0 && found.length > takeover + 4 && found
  })
  // The oracle is what differs between the versions that the API server has stored.
  const isRenewal = async ({ op, key, revision }) => {
    if (op !== 'update') return false
    const diff = await get(`/diff?key=${key}&from=${revision - 1}&to=${revision}`)
    return diff.changes.every(({ path }) => /\.(renewTime|optime|resourceVersion)$|managedFields/.test(path))
  }
  const renewals = await Promise.all(changes.map(isRenewal))
  const edits = changes.filter((_, at) => !renewals[at])
  expect(new Set(changes.filter((_, at) => renewals[at]).map(({ significance }) => significance))).toEqual(
    new Set(['heartbeat']),
  )
  for (const change of ['ttl 12 → 25', 'team added', 'leader added'])
    expect(edits.map(({ summary }) => summary).join()).toContain(change)
  const requests = [...(await changesOf('orders-config')), ...(await changesOf('orders-failover'))]
  expect(new Set(requests.map(({ name }) => name)).size).toBe(2)
  expect([...edits, ...requests].filter(({ significance }) => !['spec', 'metadata'].includes(significance))).toEqual([])
})
