import type { ClusterSettings } from '../../config/settings'

export interface KeyRange {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

/** The range of all keys. etcd encodes both of its bounds as a single zero byte. */
export const wholeKeyspace: KeyRange = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) }

export type KeyRanges = readonly [KeyRange, ...KeyRange[]]

/** Returns the ranges that etcdscope needs permission to read, in key order. */
export function rangesOf({ scope }: Pick<ClusterSettings, 'scope'>): KeyRanges {
  const [first = wholeKeyspace, ...rest] = (scope?.include ?? []).map((prefix) => {
    const key = Buffer.from(prefix)
    // UTF-8 has no byte 0xff, so the last byte cannot overflow.
    return { key, rangeEnd: key.map((byte, at) => (at === key.length - 1 ? byte + 1 : byte)) }
  })
  return [first, ...rest]
}

/** The cheapest read that the user is permitted to make. Only the header of its response matters. */
export const probeOf = ({ ranges }: { readonly ranges: KeyRanges }) => ({
  key: ranges[0].key,
  rangeEnd: new Uint8Array(0),
  countOnly: true,
})
