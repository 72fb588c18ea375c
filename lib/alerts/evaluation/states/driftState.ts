import { changeIdOf } from '@/lib/history/changes/changeWithId'
import { cacheFor } from '@/lib/history/common/readerCache'
import { clusterOf } from '@/lib/history/common/scope'
import { findDrift } from '@/lib/history/drift/driftIndex'
import { type DriftPeriod, driftPeriods } from '@/lib/history/drift/driftPeriods'
import type { EditInEffect } from '@/lib/history/drift/editsInEffect'
import { quoteOf } from '../../rules/wording'
import type { Measured } from '../measured'
import { type RecordedState, settledUntil } from './state'

/** The time between two searches in live mode. */
const searchEveryMs = 30_000
/** A backtest reads its range in several parts. */
const cachedPeriods = cacheFor<DriftPeriod[]>(60_000)

/** Counts the hand edits that are in effect on each managed object. */
export const handEditsInEffect: RecordedState = {
  kind: 'record',
  metrics: () => ({}),
  follows: 'changes',
  async read(reader, { name }, { toMs, isNow }) {
    const scope = { reader, nowMs: toMs, version: '' }
    const cluster = await clusterOf(scope, name)
    if (isNow) {
      const { verdicts } = await findDrift(scope, cluster)
      return settledUntil(
        toMs + searchEveryMs,
        verdicts.flatMap(({ edits }) => measured(edits)),
      )
    }
    const newest = cluster.epochs.at(-1)
    const version = `${newest?.epoch} ${newest?.storedRevision}`
    const periods = await cachedPeriods(reader, cluster, version, 0, () => driftPeriods(scope, cluster))
    return ({ nowMs }) =>
      periods.filter((one) => one.fromMs <= nowMs && nowMs < one.toMs).flatMap(({ edits }) => measured(edits))
  },
}

function measured(edits: readonly EditInEffect[]): Measured[] {
  const [last] = edits.toSorted((a, b) => (b.atMs ?? 0) - (a.atMs ?? 0))
  if (last === undefined) return []
  const { resource, namespace, name } = last.object
  const otherwise = 'its details are not available'
  return [
    {
      labels: { resource: resource ?? '', ...(namespace === null ? {} : { namespace }), name: name ?? '' },
      value: edits.length,
      details: {
        object: [namespace, name].filter((part) => part !== null).join('/'),
        // The name of the release comes from a value, so an alert must not store it.
        tool: last.source.tool,
        latest: last.row === null ? otherwise : quoteOf({ type: 'change', id: changeIdOf(last.row) }, otherwise),
      },
    },
  ]
}
