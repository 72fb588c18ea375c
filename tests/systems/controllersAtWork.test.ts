// @module-tag etcd
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { entriesOf } from '@/lib/format/changeEntries'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

let plane: ControlPlane
let product: Product
const sources = ['direct', 'kube']
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
const kubectl = (line: string) => plane.kubectl(line.split(' '))

beforeAll(async () => {
  plane = await startControlPlane()
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    { name: 'kube', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  writeFileSync(config, JSON.stringify({ clusters }))
  product = await startProduct({ ETCDSCOPE_CONFIG: config })
  for (const name of sources) await until('a live recording', async () => (await get(name)).state === 'live')
})
afterAll(async () => {
  await product?.dispose()
  await plane?.stop()
})

it('folds the cleanup of a deleted namespace, but not an earlier deletion in it', async () => {
  await kubectl('create namespace staging')
  for (const name of ['a', 'b', 'c', 'early']) await kubectl(`create configmap ${name} -n staging`)
  await kubectl('delete configmap early -n staging')
  await kubectl('delete namespace staging')
  for (const source of sources) {
    const rows = async () =>
      entriesOf((await get(`${source}/changes?resource=configmaps&op=delete&grouping=true`)).items)
        .map(({ changes }) =>
          changes
            .map(({ name }) => name)
            .filter((name) => name !== 'kube-root-ca.crt')
            .sort(),
        )
        .filter(({ length }) => length > 0)
    await expect.poll(rows).toEqual([['a', 'b', 'c'], ['early']])
  }
})

it('does not offer to undo an autoscaler, and warns if a rollback would', async () => {
  await kubectl('create namespace media')
  await kubectl('create quota pods --hard=pods=3 -n media')
  await kubectl('create deployment render --image=render:1 --replicas=2 -n media')
  await kubectl('autoscale deployment render --min=6 --max=9 -n media')
  const key = '/registry/deployments/media/render'
  for (const source of sources) {
    const step = await until('the scaling to be blamed', async () => {
      const { causes = [], suspects = [] } = await get(`${source}/explain?key=${key}`)
      return [...causes, ...suspects].find(({ summary }) => summary.includes('2 → 6'))
    })
    expect(step.canRollBack).toBe(false)
    const { warnings } = await get(`${source}/rollback?key=${key}&undo=${step.revision}`)
    expect(warnings.join()).toContain('from 6 to 2 replicas, although the autoscaler render')
  }
})

it('says that an old Job blocks a CronJob whose template was corrected', async () => {
  await plane.kubectl(['create', 'cronjob', 'sync', '--image=sync:typo', '--schedule=* * * * *'])
  await kubectl('patch cronjob sync -p {"spec":{"concurrencyPolicy":"Forbid"}}')
  const pod = await until('a run', async () => (await kubectl('get pods -o name')).trim() || undefined)
  const container = {
    name: 'sync',
    image: 'sync:typo',
    imageID: '',
    ready: false,
    restartCount: 0,
    state: { waiting: { reason: 'ImagePullBackOff' } },
  }
  await kubectl(
    `patch ${pod} --subresource=status -p ${JSON.stringify({ status: { containerStatuses: [container] } })}`,
  )
  const symptomIn = async (source: string) =>
    (await get(`${source}/explain?key=/registry/cronjobs/default/sync`)).symptom?.summary
  for (const source of sources) await expect.poll(() => symptomIn(source)).toContain('blocks further runs')
  await kubectl('set image cronjob/sync sync=sync:2')
  for (const source of sources) await expect.poll(() => symptomIn(source)).toContain('has a new template')
})
