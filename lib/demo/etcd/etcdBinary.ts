import { AppError } from '../../core/errors'
import { findProgram, isExecutable } from '../../core/system/findProgram'

/** Returns the etcd from ETCD_BIN or PATH, or null if there is none. The demo never installs one. */
export function findEtcd(env: Readonly<Record<string, string | undefined>>): string | null {
  const configured = env.ETCD_BIN?.trim() ?? ''
  if (configured === '') return findProgram('etcd', env.PATH)
  if (isExecutable(configured)) return configured
  throw new AppError('BAD_SETTING', `ETCD_BIN is set to ${configured}, which is not an executable file.`, {
    subject: 'ETCD_BIN',
  })
}
