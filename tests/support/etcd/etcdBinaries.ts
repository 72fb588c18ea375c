import path from 'node:path'
import { isExecutable } from '../../../lib/core/system/findProgram.ts'
import { findAll, outputOf } from '../processes/programs.ts'

export const supportedEtcdVersions = ['3.4', '3.5', '3.6', '3.7'] as const
export type EtcdVersion = (typeof supportedEtcdVersions)[number]

export interface EtcdBinaries {
  readonly etcd: string
  readonly etcdctl: string
  /** The program that restores snapshots: etcdutl if it exists, otherwise etcdctl. */
  readonly etcdutl: string
  /** The full version, such as `3.5.30`. */
  readonly version: string
}

let installed: Map<EtcdVersion, EtcdBinaries> | undefined

/** Returns one installation for each supported minor version that is present. ETCD_BIN takes precedence. */
export function installedEtcd(): ReadonlyMap<EtcdVersion, EtcdBinaries> {
  if (installed) return installed
  const found = new Map<EtcdVersion, EtcdBinaries>()
  const chosen = process.env.ETCD_BIN ? [path.resolve(process.env.ETCD_BIN)] : []
  for (const etcd of [...chosen, ...findAll('etcd')]) {
    const version = outputOf(etcd, '--version')?.match(/etcd Version: (\S+)/)?.[1] ?? ''
    const minor = supportedEtcdVersions.find((one) => version.startsWith(`${one}.`))
    const [etcdctl, etcdutl] = [path.join(etcd, '../etcdctl'), path.join(etcd, '../etcdutl')]
    if (minor === undefined || !isExecutable(etcdctl)) {
      // Otherwise the tests would pass on another version than the one that was asked for.
      if (chosen.includes(etcd))
        throw new Error(`ETCD_BIN must be etcd ${supportedEtcdVersions.join(', ')}, with etcdctl next to it: ${etcd}`)
    } else if (!found.has(minor)) {
      found.set(minor, { etcd, etcdctl, etcdutl: isExecutable(etcdutl) ? etcdutl : etcdctl, version })
    }
  }
  installed = found
  return installed
}

/**
 * Returns ETCD_BIN, or else the preferred version, or else any supported version. A test that depends on the
 * version needs a tag such as `etcd-3-5`.
 */
export async function etcdBinary(preferred: EtcdVersion): Promise<EtcdBinaries> {
  const binaries =
    (process.env.ETCD_BIN ? undefined : installedEtcd().get(preferred)) ?? [...installedEtcd().values()][0]
  if (binaries === undefined) throw new Error('No supported version of etcd is installed. See CONTRIBUTING.md.')
  return binaries
}

/** Returns the test tag of an etcd version, such as `etcd-3-5`. Vitest does not allow a dot in a module tag. */
export const etcdTag = (version: EtcdVersion) => `etcd-${version.replace('.', '-')}`
