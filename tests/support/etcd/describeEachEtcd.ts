import { describe } from 'vitest'
import { byRun } from '../longRun'
import { type EtcdVersion, etcdTag, installedEtcd } from './etcdBinaries'

/** CI has these versions, so a run without one of them reports the tests as skipped. */
const expected: EtcdVersion[] = ['3.4', '3.5']

/** Defines a suite once for each version of etcd. The version replaces `%s` in the name. */
export function describeEachEtcd(name: string, define: (version: EtcdVersion) => void): void {
  describeVersions(allVersions(), name, define)
}

/** For slow suites: `npm test` runs only the newest installed version, and `npm run test:acceptance` runs each. */
export function describeNewestEtcd(name: string, define: (version: EtcdVersion) => void): void {
  const newest = [...installedEtcd().keys()].sort().at(-1) ?? '3.5'
  describeVersions(byRun([newest], allVersions()), name, define)
}

const allVersions = () => [...new Set([...expected, ...installedEtcd().keys()])]

function describeVersions(versions: EtcdVersion[], name: string, define: (version: EtcdVersion) => void): void {
  for (const version of versions) {
    describe(name.replace('%s', version), { tags: [etcdTag(version)] }, () => define(version))
  }
}
