import { compareVersions } from '../../../lib/core/cluster/serverVersion'
import { etcdBinary } from './etcdBinaries'

/** etcd 3.6 renamed these flags, and 3.7 rejects the old names. */
export async function corruptCheckFlags() {
  const isBefore36 = compareVersions((await etcdBinary('3.5')).version, '3.6') < 0
  return isBefore36
    ? { initial: '--experimental-initial-corrupt-check', interval: '--experimental-corrupt-check-time' }
    : { initial: '--feature-gates=InitialCorruptCheck', interval: '--corrupt-check-time' }
}
