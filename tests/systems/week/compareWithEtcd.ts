import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect } from 'vitest'
import type { Change, Cluster } from '@/lib/contract'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { etcdctlEvents } from '../../support/etcd/etcdOracle'
import type { EtcdCluster } from '../../support/etcd/etcdServer'

/** The API server serves no resource for most of these keys, and retention removes the renewals of Leases. */
const isCompared = (key: string) => !/^\/registry\/(masterleases|peerserverleases|ranges|leases)\//.test(key)

/** Requires that the changes in (after, through] are those of etcd, apart from the reported gaps. */
export async function expectHistoryOfEtcd(
  etcd: EtcdCluster,
  { changes, gaps }: { changes: readonly Change[]; gaps: Cluster['gaps'] },
  after: bigint,
  through: bigint,
) {
  const withCa = path.join(etcd.folder, 'etcdctl-with-ca')
  const script = `#!/bin/sh\nexec '${(await etcdBinary('3.5')).etcdctl}' --cacert '${etcd.certificates.caFile}' "$@"\n`
  writeFileSync(withCa, script, { mode: 0o755 })
  const isInGap = (revision: bigint, key: string) =>
    gaps.some(
      ({ fromRevision, toRevision, keyPrefixes = [''] }) =>
        revision >= BigInt(fromRevision) &&
        revision <= BigInt(toRevision) &&
        keyPrefixes.some((one) => key.startsWith(one)),
    )
  const lineOf = (revision: bigint, key: string, isDelete: boolean) =>
    revision > after && revision <= through && isCompared(key) && !isInGap(revision, key)
      ? `${revision} ${isDelete ? 'delete' : 'put'} ${key}`
      : []
  const expected = (await etcdctlEvents(etcd, withCa, after + 1n, through)).flatMap(({ revision, key, type }) =>
    lineOf(revision, Buffer.from(key, 'base64').toString(), type === 'delete'),
  )
  expect(expected.length).toBeGreaterThan(30)
  const recorded = changes.flatMap(({ revision, key, op }) => lineOf(BigInt(revision), key, op === 'delete'))
  expect(recorded.sort()).toEqual(expected.sort())
}
