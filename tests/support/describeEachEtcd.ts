import { describe } from 'vitest'
import { type EtcdVersion, etcdTag, installedEtcd } from './etcdBinaries'

/** CI has these versions, so a run without one of them reports the tests as skipped. */
const expected: EtcdVersion[] = ['3.4', '3.5']

/** Defines a suite once for each version of etcd. The version replaces `%s` in the name. */
export function describeEachEtcd(name: string, define: (version: EtcdVersion) => void): void {
  for (const version of new Set([...expected, ...installedEtcd().keys()])) {
    describe(name.replace('%s', version), { tags: [etcdTag(version)] }, () => define(version))
  }
}
