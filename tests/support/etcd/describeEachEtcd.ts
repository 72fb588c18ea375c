import { describe } from 'vitest'
import { shortOrLong } from '../longRun'
import { type EtcdVersion, etcdTag, installedEtcd } from './etcdBinaries'

/** The etcd versions that CI installs. If one is missing locally, its tests are reported as skipped. */
const expected: EtcdVersion[] = ['3.4', '3.5']

/** Defines a suite once for each version of etcd. The version replaces `%s` in the name. */
export function describeEachEtcd(name: string, define: (version: EtcdVersion) => void): void {
  describeVersions(etcdVersions(), name, define)
}

/** Defines a slow suite. The short run uses the newest installed etcd, and `npm run test:acceptance` all of them. */
export function describeNewestEtcd(name: string, define: (version: EtcdVersion) => void): void {
  const newest =
    etcdVersions()
      .filter((version) => installedEtcd().has(version))
      .sort()
      .at(-1) ?? '3.5'
  describeVersions(shortOrLong([newest], etcdVersions()), name, define)
}

/** With ETCD_BIN, every test runs that binary, which is the first installed one. */
export const etcdVersions = () =>
  process.env.ETCD_BIN
    ? [...installedEtcd().keys()].slice(0, 1)
    : [...new Set([...expected, ...installedEtcd().keys()])]

function describeVersions(versions: EtcdVersion[], name: string, define: (version: EtcdVersion) => void): void {
  for (const version of versions) {
    describe(name.replace('%s', version), { tags: [etcdTag(version)] }, () => define(version))
  }
}
