// @module-tag etcd
// @module-tag etcd-3-5

import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { status } from '@grpc/grpc-js'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { comparisonRestrictions } from '@/lib/collector/members/consistency/agreement'
import { explainFailure } from '@/lib/etcd/connection/callFailure'
import { parseEndpoint } from '@/lib/etcd/connection/endpoint'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { clusterSettings } from '../../support/etcd/etcdSettings'

let etcd: EtcdCluster
beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5' })
  await etcd.etcdctl('role', 'add', 'root')
})
afterAll(() => etcd.stop())

it.each(['ann', "Ann O'Neil", '-ann', 'a;b $HOME'])(
  'prints a command that grants the root role to %s',
  async (user) => {
    await etcd.etcdctl('user', 'add', '--no-password', '--', user)
    const settings = clusterSettings(etcd.endpoints, { auth: { user, password: 'secret' } })
    const [{ remedy }] = comparisonRestrictions(true, false, settings)
    const PATH = `${path.dirname((await etcdBinary('3.5')).etcdctl)}:${process.env.PATH}`
    await promisify(execFile)('sh', ['-c', remedy], { env: { PATH, ETCDCTL_ENDPOINTS: etcd.endpoints[0] } })
    expect(await etcd.etcdctl('user', 'get', '--', user)).toContain('Roles: root')

    const error = { code: status.PERMISSION_DENIED, details: 'etcdserver: permission denied' }
    const endpoint = parseEndpoint(etcd.endpoints[0])
    const { message } = await explainFailure({ endpoint, settings, method: 'HashKV', deadlineMs: 2_000, error })
    expect(message.split('run: ')[1]).toBe(remedy)
  },
)
