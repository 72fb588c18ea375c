'use client'

import { useEffect, useMemo, useState } from 'react'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import type { Change } from '@/lib/contract'
import { formatChangeId } from '../changeId'
import { type End, selectVersionPair, type VersionPair } from './prepareVersions'

export interface VersionSelection {
  /** The versions at the timeline's From and To handles. They update immediately during a drag. */
  readonly ends: VersionPair
  /** The versions in the URL, whose diff is shown. They change only when a drag ends, so a drag costs one request. */
  readonly compared: VersionPair
  /** Selects a version as From or To. The other end moves too if that is needed to keep From older than To. */
  readonly set: (end: End, version: Change, entry?: 'push' | 'replace') => void
  /** Moves a handle without updating the URL. */
  readonly preview: (end: End, version: Change) => void
  /** Writes the previewed pair to the URL. */
  readonly commit: () => void
  readonly setBoth: (ends: VersionPair) => void
}

interface PairParams {
  readonly from: string | null
  readonly to: string | null
}

/** Keeps the two compared versions in the URL. */
export function useVersionSelection(versions: readonly Change[], newestEpoch: number): VersionSelection {
  const [from] = useUrlParam('from')
  const [to] = useUrlParam('to')
  const [pending, setPending] = useState<PairParams | null>(null)
  // Drop the pending selection whenever the URL changes.
  useEffect(() => setPending(null), [from, to])
  const compared = useMemo(() => selectVersionPair(versions, from, to, newestEpoch), [versions, from, to, newestEpoch])
  const ends = useMemo(
    () => (pending === null ? compared : selectVersionPair(versions, pending.from, pending.to, newestEpoch)),
    [versions, pending, compared, newestEpoch],
  )
  const text = (version: Change | null) =>
    version === null ? null : formatChangeId({ ...version, ordinal: 0 }, newestEpoch)
  const paramsOf = (pair: Pick<VersionPair, 'from' | 'to'>): PairParams => ({
    from: text(pair.from),
    to: text(pair.to),
  })
  const write = (params: PairParams, entry: 'push' | 'replace') => {
    setPending(params.from === from && params.to === to ? null : params)
    writeParams({ ...params }, entry)
  }
  const withEnd = (end: End, version: Change): PairParams => {
    const at = versions.indexOf(version)
    if (end === 'to') {
      const fromAt = ends.from === null ? -1 : versions.indexOf(ends.from)
      return paramsOf({ from: fromAt > at ? ends.from : (versions[at + 1] ?? null), to: version })
    }
    const toAt = ends.to === null ? -1 : versions.indexOf(ends.to)
    const newer = toAt !== -1 && toAt < at ? ends.to : (versions[Math.max(0, at - 1)] ?? null)
    return paramsOf({ from: version, to: newer })
  }
  return {
    ends,
    compared,
    set: (end, version, entry = 'replace') => write(withEnd(end, version), entry),
    preview: (end, version) => setPending(withEnd(end, version)),
    commit: () => {
      if (pending !== null) write(pending, 'replace')
    },
    setBoth: (pair) => write(paramsOf(pair), 'push'),
  }
}
