import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'

/** Returns why etcdscope cannot write to its database, or null. It polls, because such a database announces nothing. */
export function useStorageError(isWanted = true): string | null {
  const enabled = useDenialReason('health') === null && isWanted
  return (
    useApi('health', enabled ? {} : null, { refresh: { topic: 'recorded', pollMs: 20_000 } }).data?.store.error ?? null
  )
}
