'use client'

import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useCluster } from '@/app/_client/queries'
import { useUrlParam } from '@/app/_client/useUrlState'
import { changeBefore, changeFrom } from './keysQueries'
import { type Moment, momentAt, now, parseMoment } from './prepareMoment'

export interface ShownMoment {
  readonly moment: Moment
  /** The point as an API parameter. */
  readonly at: string
  /** The newest recorded revision at this point, or null while it is unknown. `writtenAt` is its time. */
  readonly revision: string | null
  readonly writtenAt: string | null
  readonly set: (moment: Moment) => void
}

/** Reads the selected point from the URL parameter `name`, or from `fallback`, and resolves its revision. */
export function useMoment(cluster: string, name = 'at', missing: string | null = null): ShownMoment {
  const [param, setParam] = useUrlParam(name)
  const moment = parseMoment(param ?? missing)
  const at = momentAt(moment)
  const known = useCluster(cluster)
  const bound = moment.kind === 'revision' ? { toRevision: moment.revision } : { to: at }
  const written = useQuery({
    queryKey: ['moment', cluster, 'written', at],
    queryFn: ({ signal }) => changeBefore(cluster, bound, {}, signal),
    enabled: moment.kind !== 'now',
    staleTime: 30_000,
  })
  const change = moment.kind === 'now' ? null : (written.data ?? null)
  const revision =
    moment.kind === 'now'
      ? (known.data?.storedRevision ?? null)
      : moment.kind === 'revision'
        ? moment.revision
        : (change?.revision ?? null)
  return {
    moment,
    at,
    revision,
    writtenAt: change?.at ?? null,
    set: (next) => setParam(next.kind === 'now' && name === 'at' ? null : momentAt(next)),
  }
}

export type Direction = 'back' | 'forward'

/** Steps to the previous or next change under the prefix. Stepping past the newest change selects now. */
export function useSteps(cluster: string, shown: ShownMoment, prefix: string) {
  const [note, setNote] = useState<string | null>(null)
  const [busy, setBusy] = useState(false)
  const find = async (direction: Direction, revision: string): Promise<Moment | string> => {
    if (direction === 'forward') {
      const next = await changeFrom(cluster, String(BigInt(revision) + 1n), { prefix })
      return next === null ? now : { kind: 'revision', revision: next.revision }
    }
    const last = await changeBefore(cluster, { toRevision: revision }, { prefix })
    const before =
      last === null ? null : await changeBefore(cluster, { toRevision: String(BigInt(last.revision) - 1n) }, { prefix })
    return before === null ? 'Nothing older is recorded' : { kind: 'revision', revision: before.revision }
  }
  const step = async (direction: Direction) => {
    if (shown.revision === null || busy) return
    setBusy(true)
    setNote(null)
    try {
      const found = await find(direction, shown.revision)
      if (typeof found === 'string') setNote(found)
      else shown.set(found)
    } catch {
      setNote('The history could not be loaded')
    } finally {
      setBusy(false)
    }
  }
  return { step: (direction: Direction) => void step(direction), note, busy }
}
