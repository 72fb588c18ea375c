import { printKey } from '../../core/text/printedKey'
import type { Scope } from '../../history/common/scope'
import { withSealsOpen } from '../../redaction/withSealsOpen'
import type { ClusterRow, ValueRow } from '../../store/store'

/** One side of a diff: the version that a key has at a revision. */
interface Side {
  readonly cluster: ClusterRow
  readonly key: Uint8Array
  readonly epoch: number
  readonly revision: bigint
  readonly row: ValueRow | null
}

/** Opens both sides of a diff. Each cluster gets one entry in the operator log, which names only its own versions. */
export async function unsealedSides(scope: Scope, from: Side, to: Side): Promise<[ValueRow | null, ValueRow | null]> {
  function scopeOf({ cluster }: Side): Promise<Scope> {
    const own = [from, to].filter((side) => side.cluster.id === cluster.id)
    const versions = own.map(({ key, row, revision }) => `${printKey(key)} at revision ${row?.revision ?? revision}`)
    return withSealsOpen(scope, cluster, `Compared: ${versions.join(' and ')}.`)
  }
  const first = await scopeOf(from)
  const second = to.cluster.id === from.cluster.id ? first : await scopeOf(to)
  const read = ({ reader }: Scope, { cluster, epoch, key, revision }: Side) =>
    reader.valueAt(cluster, epoch, key, revision, { orLastKept: true })
  return Promise.all([read(first, from), read(second, to)])
}
