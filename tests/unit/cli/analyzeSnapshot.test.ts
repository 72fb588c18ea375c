// @module-tag slow

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { reportPage } from '@/lib/query/report/reportPage'
import { analyze, fixture, saved } from './savedFiles'

const file = fixture('kubernetes/snapshot.db.gz')

it('reports what fills the snapshot of a real control plane', async () => {
  const data = await analyze(file)
  const [usage] = data.input.snapshots
  // etcdctl reported these figures for an etcd that restored the file.
  expect(usage).toMatchObject({ revision: 12001n, total: { keys: 2956, bytes: 2665165 }, leases: 28 })
  expect(usage.secrets).toMatchObject({ keys: 15, plain: 15 })
  expect(usage.largest[0].name).toBe('/registry/secrets/shop-prod/sh.helm.release.v1.shop.v2')
  const page = reportPage(data)
  expect(page).toContain('/registry/pods/')
  expect(page).not.toContain('Incidents')
})

it('masks every key and the file name', async () => {
  expect(reportPage(await analyze(file, { mask: true }))).not.toMatch(/registry|snapshot\.db/)
})

it('says why a damaged snapshot was not read', async () => {
  const results = []
  const folder = saved({ 'cut.db': gunzipSync(readFileSync(file)).subarray(0, 65_536) })
  await expect(analyze(folder, { onFile: (one) => results.push(one.result) })).rejects.toThrow('was found')
  expect(results).toEqual([expect.stringContaining('cut.db is damaged: it is truncated')])
})
