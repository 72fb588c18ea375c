'use client'

import { useMemo } from 'react'
import { type QueryParams, request } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import type { Change } from '@/lib/contract'
import { countObjects, entriesOf, foldedWithinMs } from '@/lib/format/changeEntries'
import { rowIdOf } from '../history/changeId'
import type { ChangeLog, LoggedChange } from '../history/log/mergePages'
import { useBeyondNoise } from '../history/log/useBeyondNoise'
import { useLog } from '../history/log/useLog'
import { useReadPastNoise } from '../history/log/useReadPastNoise'
import { busiestWriters, fillsPanel, withoutDerived, withoutWriters } from './recentConfigChanges'

/** More is fetched than is shown, because groups take one row, and counters take none. */
const sizes = { head: 200, older: 1000, everyMs: 1000, quiet: { head: 40, spanMs: foldedWithinMs } }

/** The other log does not wait for one that could not be loaded. */
const failedLog: ChangeLog = { items: [], nextCursor: null, caveats: [] }

const countRows = (changes: readonly Change[]) => countObjects(entriesOf(changes).map(({ change }) => change))

function useChanges(params: QueryParams<'allChanges'>) {
  return useLog(
    ['changes', params.cluster, 'recent', params],
    (page, signal) => request('allChanges', { ...params, ...page }, signal),
    sizes,
    // The list can reach back beyond the range, whose caveats the screen's other queries have.
    { isAuxiliary: true },
  )
}

function merged(...logs: (Pick<ChangeLog, 'items'> | undefined)[]): LoggedChange[] {
  const all = logs.flatMap((log) => log?.items ?? [])
  return [...new Map(all.map((change) => [rowIdOf(change), change])).values()].sort(
    (a, b) => b.epoch - a.epoch || Number(BigInt(b.revision) - BigInt(a.revision)),
  )
}

/** Whether `log` needs no older page for now. */
function isEnough(log: ChangeLog | undefined, other: ChangeLog | undefined): boolean {
  if (log?.nextCursor == null || other === undefined) return true
  // Near the end of a short log, noise can still look like edits.
  const marginMs = log.items.length < sizes.head ? foldedWithinMs : 0
  return fillsPanel(merged(log, other), Date.parse(log.items.at(-1)?.at ?? '') + marginMs)
}

const endOf = (log: ChangeLog | undefined) => (log?.nextCursor == null ? undefined : log.items.at(-1))

/** Loads the newest changes of a cluster. Its callers share the requests. */
function useLogs(cluster: string) {
  const { params, isChosen } = useRange()
  const paramsOf = (...op: Change['op'][]): QueryParams<'allChanges'> => ({
    cluster: [cluster],
    // Unless the user selected a time range, show the newest changes regardless of their age.
    ...(isChosen && params),
    significance: ['spec', 'metadata'],
    resource: withoutDerived,
    grouping: 'true',
    op,
  })
  // Fetch updates separately. Otherwise, a program that keeps creating keys could fill the whole result limit.
  const updates = useChanges(paramsOf('update'))
  const others = useChanges(paramsOf('create', 'delete'))
  const [updated, rest] = [updates, others].map(({ query }) => query.data ?? (query.isError ? failedLog : undefined))
  return { updates, others, updated, rest }
}

/** The changes that `useRecentChanges` has loaded. Before `completeFromMs`, some are missing. */
export function useLoadedChanges(cluster: string) {
  const { updated, rest } = useLogs(cluster)
  const items = useMemo(() => merged(updated, rest), [updated, rest])
  const endsMs = [updated, rest].flatMap((log) => endOf(log) ?? []).map(({ at }) => Date.parse(at))
  const isLoading = updated === undefined || rest === undefined
  return {
    items,
    isLoading,
    completeFromMs: Math.max(0, ...endsMs),
    hasFailed: updated === failedLog || rest === failedLog,
  }
}

/** Loads the newest configuration changes, and reads on behind folded ones until the panel is full. */
export function useRecentChanges(cluster: string) {
  const { updates, others, updated, rest } = useLogs(cluster)
  const isFull = useMemo(() => ({ updates: isEnough(updated, rest), others: isEnough(rest, updated) }), [updated, rest])
  const reading = useReadPastNoise(updates, isFull.updates, countRows)
  const readingOthers = useReadPastNoise(others, isFull.others)
  // Beyond the limit, the database skips the noisy writers, however much they have written.
  const skipped = useMemo(
    () => busiestWriters(reading.isStopped ? (updated?.items ?? []) : []),
    [reading.isStopped, updated],
  )
  const olderUpdates = useBeyondNoise(updates, reading.isStopped, withoutWriters(skipped))
  const olderOthers = useBeyondNoise(others, readingOthers.isStopped)
  const items = useMemo(
    () => merged({ items: olderUpdates.items ?? [] }, { items: olderOthers.items ?? [] }),
    [olderUpdates.items, olderOthers.items],
  )
  return {
    items,
    /** The oldest loaded update and the oldest other change, each only if older ones exist. */
    ends: { updates: endOf(updated), others: endOf(rest) },
    reading,
    skipped,
    skippedKeys: [olderUpdates.text, olderOthers.text].filter(Boolean).join(' and '),
    query: others.query.isSuccess ? updates.query : others.query,
  }
}
