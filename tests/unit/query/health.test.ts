import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { listClusters } from '@/lib/query/service/clusters'
import { health } from '@/lib/query/service/health'
import { probeWrite, storeError } from '@/lib/store/sql/engine/openDatabase'
import { clusterRow, emptyRecord, fakeReader } from '../../support/fakes/fakeReader'
import { temporaryFolder } from '../store/testDatabase'

const full = storeError('/data/etcdscope.db', Object.assign(new Error('no space left'), { code: 'ENOSPC' }))
const message =
  'The disk that contains /data/etcdscope.db is full. Free up space or enlarge the volume until at least 64 MiB are free.'

describe('an unwritable database', () => {
  it('appears as the error in health and in a cluster without a snapshot', async () => {
    expect(full).toMatchObject({ code: 'STORE_UNWRITABLE', message })
    const record = { ...emptyRecord(), clusters: [clusterRow()], writeError: message }
    const scope = { reader: fakeReader(record), nowMs: 1_000_000, version: 'test' }
    expect(await health(scope)).toMatchObject({ status: 'degraded', store: { error: message } })
    expect((await listClusters(scope)).items).toMatchObject([{ state: 'stopped', error: message }])
  })

  it('is detected by a test write in its directory', async () => {
    const folder = temporaryFolder()
    expect(await probeWrite(path.join(folder, 'etcdscope.db'))).toBeNull()
    expect(await probeWrite(path.join(folder, 'gone', 'etcdscope.db'))).toMatch(/gone\/etcdscope.db cannot be opened/)
  })
})
