import type { LogRecord } from './formats'
import { embedsEtcd } from './programs'
import type { Unwrapped } from './wrappers'

/**
 * At each restart, k3s and RKE2 run a temporary etcd on a copy of the data, with --force-new-cluster. It has the name and
 * the ID of the member, but its start, its election and its member list say nothing about the cluster.
 */

const copyPath = /\/server\/db\/etcd-tmp(\/|$)/
/** The second line also marks a start, because a pager can have cut the first, which is long. */
const opensData = /^(starting an etcd server|opened backend db)$/

export const isTemporaryData = (path: unknown) => typeof path === 'string' && copyPath.test(path)

/** Returns a function that must see every line of one log, and tells whether the temporary etcd wrote it. */
export function trackTemporaryEtcd(): (line: Unwrapped, record: LogRecord | null) => boolean {
  let running: (Pick<Unwrapped, 'program' | 'pid'> & { readonly isInK3s: boolean }) | null = null
  return ({ program, pid }, record) => {
    const path = record?.fields?.['data-dir'] ?? record?.fields?.path
    const namesCopy = isTemporaryData(path)
    if (opensData.test(record?.message ?? ''))
      running = namesCopy ? { program, pid, isInK3s: embedsEtcd(program ?? '') || /\/k3s\//.test(String(path)) } : null
    if (running === null || running.program !== program || running.pid !== pid) return namesCopy
    // A crash also ends k3s, and so keeps the member from starting. The member of RKE2 runs on in its Pod.
    const isCrashOfMember = running.isInK3s && (record === null || record.level === 'fatal')
    if (record?.message === 'closed etcd server') running = null
    return !isCrashOfMember
  }
}
