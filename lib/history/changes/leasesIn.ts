import type { LeaseHolder } from '../../contract'
import { keyFieldsOf, prefixRange } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { presentValue } from '../../kubernetes/decode/presentValue'
import type { ClusterRow, RevisionAt, ValueRow } from '../../store/store'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import type { Scope } from '../common/scope'

const leasesLimit = 200
/** Each node renews its own Lease in this namespace. These Leases never change their holder. */
const nodeLeaseNamespace = 'kube-node-lease'

export async function electedLeases(scope: Scope, cluster: ClusterRow, at: RevisionAt): Promise<LeaseHolder[]> {
  const ranges = kubernetesPrefixesOf(scope, cluster).flatMap((prefix) => {
    const all = prefixRange(`${prefix}/leases/`)
    const nodes = prefixRange(`${prefix}/leases/${nodeLeaseNamespace}/`)
    return [
      { from: all.from, to: nodes.from },
      { from: nodes.to, to: all.to },
    ]
  })
  return leasesIn(scope, cluster, at, ranges)
}

async function leasesIn(
  scope: Scope,
  cluster: ClusterRow,
  { epoch, revision }: RevisionAt,
  ranges: readonly ReturnType<typeof prefixRange>[],
): Promise<LeaseHolder[]> {
  const found: LeaseHolder[] = []
  for (const range of ranges) {
    const keys = await scope.reader.keysAt(cluster, epoch, revision, range, { limit: leasesLimit, afterKey: null })
    const rows = await Promise.all(
      keys.map(({ key, modRevision }) => scope.reader.valueAt(cluster, epoch, key, modRevision)),
    )
    found.push(...rows.flatMap((row) => holderOf(row) ?? []))
  }
  return found
}

/** Returns null for a Lease that is not used for an election, such as the API server's identity Lease. */
function holderOf(row: ValueRow | null): LeaseHolder | null {
  if (row === null || row.value === null || row.namespace === null || row.name === null) return null
  const { object } = presentValue(row.key, row.value, row.revision)
  const spec = isJsonObject(object) && isJsonObject(object.spec) ? object.spec : {}
  const { holderIdentity, leaseTransitions, acquireTime, leaseDurationSeconds } = spec
  if (leaseTransitions === undefined && acquireTime === undefined) return null
  return {
    ...keyFieldsOf(row.key),
    namespace: row.namespace,
    name: row.name,
    holder: typeof holderIdentity === 'string' && holderIdentity !== '' ? holderIdentity : null,
    since:
      typeof acquireTime === 'string' && !Number.isNaN(Date.parse(acquireTime))
        ? timeOf(Date.parse(acquireTime))
        : null,
    ...(typeof leaseDurationSeconds === 'number' &&
      Math.abs(leaseDurationSeconds) < 2 ** 31 && { expiresAt: timeOf(row.atMs + leaseDurationSeconds * 1000) }),
    transitions: typeof leaseTransitions === 'number' ? leaseTransitions : null,
  }
}
