'use client'

import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useUrlParam } from '@/app/_client/useUrlState'
import { changeBefore, changeFrom } from './keysQueries'
import { now, type PointInTime, parsePointInTime, pointInTimeParam } from './pointInTime'

export interface SelectedPoint {
  readonly point: PointInTime
  /** The point as an API parameter. */
  readonly at: string
  /** The newest recorded revision at this point, or null while it is unknown. `writtenAt` is that revision's time. */
  readonly revision: string | null
  readonly writtenAt: string | null
  /** The point is a time among changes that were not observed, and `revision` is the last of them. */
  readonly isUncertain: boolean
  readonly set: (point: PointInTime) => void
}

/** Reads the selected point from the URL parameter `name`, or from `fallback`, and resolves its revision. */
export function useSelectedPoint(cluster: string, name = 'at', fallback: string | null = null): SelectedPoint {
  const [param, setParam] = useUrlParam(name)
  const point = parsePointInTime(param ?? fallback)
  const at = pointInTimeParam(point)
  const clusterQuery = useCluster(cluster)
  const bound = point.kind === 'revision' ? { toRevision: point.revision } : { to: at }
  const written = useQuery({
    queryKey: ['moment', cluster, 'written', at],
    queryFn: ({ signal }) => changeBefore(cluster, bound, {}, signal),
    enabled: point.kind !== 'now',
    staleTime: 30_000,
  })
  const change = point.kind === 'now' ? null : (written.data ?? null)
  const revision =
    point.kind === 'now'
      ? (clusterQuery.data?.storedRevision ?? null)
      : point.kind === 'revision'
        ? point.revision
        : (change?.revision ?? null)
  return {
    point,
    at,
    revision,
    writtenAt: change?.at ?? null,
    isUncertain: point.kind === 'time' && point.ms < Date.parse(change?.writtenBetween?.to ?? ''),
    set: (next) => setParam(next.kind === 'now' && name === 'at' ? null : pointInTimeParam(next)),
  }
}

export type StepDirection = 'back' | 'forward'

/** Steps to the previous or next change under the prefix. Stepping past the newest change selects now. */
export function useChangeStepper(cluster: string, selection: SelectedPoint, prefix: string) {
  const [note, setNote] = useState<string | null>(null)
  const [busy, setBusy] = useState(false)
  const find = async (direction: StepDirection, revision: string): Promise<PointInTime | string> => {
    if (direction === 'forward') {
      const next = await changeFrom(cluster, String(BigInt(revision) + 1n), { prefix })
      return next === null ? now : { kind: 'revision', revision: next.revision }
    }
    const last = await changeBefore(cluster, { toRevision: revision }, { prefix })
    const before =
      last === null ? null : await changeBefore(cluster, { toRevision: String(BigInt(last.revision) - 1n) }, { prefix })
    return before === null ? 'Nothing older is recorded' : { kind: 'revision', revision: before.revision }
  }
  const step = async (direction: StepDirection) => {
    if (selection.revision === null || busy) return
    setBusy(true)
    setNote(null)
    try {
      const found = await find(direction, selection.revision)
      if (typeof found === 'string') setNote(found)
      else selection.set(found)
    } catch {
      setNote('The history could not be loaded')
    } finally {
      setBusy(false)
    }
  }
  return { step: (direction: StepDirection) => void step(direction), note, busy }
}
