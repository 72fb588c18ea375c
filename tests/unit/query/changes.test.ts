import { expect, it } from 'vitest'
import { changes } from '@/lib/query/changes/changes'
import { changeRow, clusterRow, emptyRecord, fakeReader } from '../../support/fakes/fakeReader'

it('includes future-dated changes in a range that ends now', async () => {
  const rows = [changeRow('a', 10), changeRow('a', 100), changeRow('a', 101, { atMs: 9_000_000, atSource: 'bound' })]
  const reader = fakeReader({ ...emptyRecord(), clusters: [clusterRow()], rows })
  const scope = { reader, nowMs: 102_000, version: 'test' }
  const revisions = async (to: string) => {
    const { items } = await changes(scope, { cluster: 'prod', order: 'asc', limit: 10, from: '-1m', to })
    return items.map(({ revision }) => revision)
  }
  expect(await revisions('now')).toEqual(['100', '101'])
  expect(await revisions('-1s')).toEqual(['100'])
})
