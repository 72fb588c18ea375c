import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { groupBy } from '../../core/groupBy'
import { prefixOfKey } from '../../core/text/prefixOfKey'
import { chained, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { ChangeRow } from '../../store/store'

/** Finds bursts among deleted keys, and says what each one deleted. */

export const minBurstKeys = 20
const stepMs = 10_000
/** A loop of kubectl or etcdctl commands deletes at least this many keys per step. */
const minKeysPerStep = 5
const maxPauseMs = 30_000
/** If one request, namespace, kind or prefix has this share of a burst, the other deletions are a coincidence. */
const mainShare = 0.9

export interface Burst {
  /** In the order of their revisions. */
  readonly rows: readonly ChangeRow[]
  readonly isKubernetes: boolean
  /** Set if all keys have the same one. */
  readonly namespace: string | null
  readonly resource: string | null
  /** The text with which all keys begin. It can be empty. */
  readonly prefix: string
}

export const namespaceOf = ({ resource, name, namespace }: ChangeRow) => (resource === 'namespaces' ? name : namespace)

export function burstsOf(rows: readonly ChangeRow[], span: TimeSpan): Burst[] {
  const steps = [...groupBy(rows, ({ atMs }) => Math.floor(atMs / stepMs) * stepMs)]
  // The lower quartile is the usual rate even if a deletion takes much of the span. Steps without rows are lowest.
  const stepCount = Math.ceil(lengthOf(span) / stepMs)
  const counts = steps.map(([, some]) => some.length).sort((a, b) => b - a)
  const usual = counts[Math.floor(0.75 * stepCount)] ?? 0
  const busy = steps
    .filter(([, some]) => some.length >= Math.max(minKeysPerStep, 4 * usual))
    .map(([fromMs]) => ({ fromMs, toMs: fromMs + stepMs }))
  return chained(busy, maxPauseMs).flatMap((chain) => {
    // The first and the last keys of a deletion can fall into a step that is not busy.
    const [fromMs, toMs] = [(chain[0]?.fromMs ?? 0) - stepMs, (chain.at(-1)?.toMs ?? 0) + stepMs]
    const near = rows.filter(({ atMs }) => atMs >= fromMs && atMs < toMs)
    return [...groupBy(near, (row) => `${row.epoch} ${isKubernetesObject(row)}`).values()]
      .filter((some) => some.length >= minBurstKeys)
      .map((some) => burstOf(mainPartOf(some)))
  })
}

function mainPartOf(rows: readonly ChangeRow[]): readonly ChangeRow[] {
  const labelers = rows.some(isKubernetesObject)
    ? [namespaceOf, ({ resource }: ChangeRow) => resource]
    : [({ revision }: ChangeRow) => String(revision), ({ key }: ChangeRow) => prefixOfKey(key)]
  for (const labelOf of labelers) {
    for (const [label, some] of groupBy(rows, labelOf)) {
      if (label !== null && some.length >= mainShare * rows.length) return some
    }
  }
  return rows
}

function burstOf(rows: readonly ChangeRow[]): Burst {
  const isKubernetes = rows.some(isKubernetesObject)
  const only = (labelOf: (row: ChangeRow) => string | null) => {
    const [label = null, ...others] = new Set(rows.map(labelOf))
    return isKubernetes && others.length === 0 ? label : null
  }
  const resource = only((row) => row.resource)
  return { rows, isKubernetes, namespace: only(namespaceOf), resource, prefix: commonPrefixOf(rows) }
}

/** Ends with a slash if it has one. It stops before any character that cannot be shown inside a command. */
function commonPrefixOf(rows: readonly ChangeRow[]): string {
  const first = rows[0]?.key ?? new Uint8Array(0)
  let length = first.length
  for (const { key } of rows) {
    let at = 0
    while (at < length && key[at] === first[at]) at++
    length = at
  }
  const [text = ''] = Buffer.from(first.subarray(0, length))
    .toString()
    .split(/[\p{C}`\ufffd]/u)
  return text.includes('/') ? text.slice(0, text.lastIndexOf('/') + 1) : text
}
