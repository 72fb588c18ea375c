import type { AnswerOf, InputOf, LeasesAnswer } from '../../contract'
import { ScopeError } from '../../core/errors'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { clusterOf, type EtcdNow, type Scope, type WriteScope } from '../common/scope'
import { value } from '../values/value'

function etcdOf({ etcd }: WriteScope): EtcdNow {
  if (etcd !== undefined) return etcd
  throw new ScopeError(
    'UNREACHABLE',
    'This process has no connection to etcd. Send the request to the server that records this cluster.',
  )
}

/** The longest text of a holder that is shown. */
const holderLength = 200
/** Looked up in the record one by one. */
const holdersLimit = 100

/** The leases as they are now, with the holders of locks and elections. */
export async function leases(scope: WriteScope, { cluster }: InputOf<'leases'>): Promise<AnswerOf<'leases'>> {
  await clusterOf(scope, cluster)
  const answer = await etcdOf(scope).leases(cluster, scope.signal)
  const items: LeasesAnswer['items'] = []
  for (const [index, lease] of answer.items.entries()) {
    items.push({ ...lease, holder: index < holdersLimit ? await holderOf(scope, cluster, lease) : null })
  }
  return { ...answer, items }
}

/** How applications call whoever holds a lock, in what they write into it. */
const holderNames = ['holder', 'holderIdentity', 'owner', 'leader']

/**
 * Who holds the lock that a lease stands for, where its one key says so: in a field of that name, or as its whole value
 * where the key is named after the lease, as etcd's own clients for locks and elections do.
 */
async function holderOf(
  scope: Scope,
  cluster: string,
  { leaseId, keys, firstKeys }: LeasesAnswer['items'][number],
): Promise<string | null> {
  const [named] = firstKeys
  if (named?.key === undefined || keys !== 1) return null
  const found = await value(scope, { cluster, key: named.key, at: 'now', raw: 'false' }).catch(() => null)
  const fields = isJsonObject(found?.object) ? found.object : {}
  const field = holderNames.map((name) => fields[name]).find((text) => typeof text === 'string')
  const isNamedAfterIt = named.key.endsWith(`/${BigInt(leaseId).toString(16)}`)
  const text = String(field ?? (isNamedAfterIt ? found?.text : undefined) ?? '').trim()
  return text === '' ? null : text.slice(0, holderLength)
}

/** The users and roles of etcd. They are asked for by a person only: each question is an entry of etcd's log. */
export async function etcdUsers(scope: WriteScope, { cluster }: InputOf<'etcdUsers'>): Promise<AnswerOf<'etcdUsers'>> {
  await clusterOf(scope, cluster)
  return await etcdOf(scope).users(cluster, scope.signal)
}

/** Tries a connection step by step: one that is set, or one that somebody thinks of. */
export async function checkConnection(
  scope: WriteScope,
  { body }: InputOf<'checkConnection'>,
): Promise<AnswerOf<'checkConnection'>> {
  return await etcdOf(scope).check(body)
}
