import type { Change } from '@/lib/contract'
import type { Driver } from './driver'

export interface History {
  readonly gaps: readonly { fromRevision: string; toRevision: string; keyPrefixes: string[] | null }[]
  readonly changes: readonly Change[]
}

export function parseExport(ndjson: string): History {
  const [header, ...lines] = ndjson
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  const end = lines.pop()
  if (end.changes !== lines.length) throw new Error(`The export has ${lines.length} changes and says ${end.changes}.`)
  return { gaps: header.gaps, changes: lines }
}

export function score({ changes }: History, driver: Driver) {
  const counts = { exact: 0, likely: 0, oneOf: 0, unknown: 0 }
  const wrong: Record<string, string[]> = { exact: [], likely: [], oneOf: [] }
  const unattributed: string[] = []
  let uncontended = 0
  for (const { op, resource, name, revision, by, origin, manager } of changes) {
    const helm = name?.includes('helm') ? ({ user: 'deployer', url: '', atMs: 0 } as const) : undefined
    const known = helm ?? driver.truth.get(op === 'delete' ? `delete ${name}` : revision)
    if (known === undefined) continue
    const candidates = by === undefined ? [] : [by, ...(by.alternatives ?? [])].map(({ user }) => user)
    const text = `${revision} ${op} ${resource}/${name} (${origin}, ${manager}) by ${known.user}: ${candidates.join(', ') || 'no author'}`
    counts[by?.certainty ?? 'unknown']++
    if (by !== undefined && !candidates.includes(known.user)) wrong[by.certainty]?.push(text)
    if (driver.isContended(known)) continue
    uncontended++
    if (candidates.join() !== known.user) unattributed.push(text)
  }
  return { counts, wrong, uncontended, unattributed }
}

/** Returns the changes of the first history that are missing from the second and are not in a gap of either history. */
export function missingFrom(first: History, second: History): string[] {
  const textOf = ({ revision, key, op }: Change) => `${revision} ${op === 'delete' ? op : 'put'} ${key}`
  const present = new Set(second.changes.map(textOf))
  const isInGap = ({ revision, key = '' }: Change) =>
    [...first.gaps, ...second.gaps].some(
      ({ fromRevision, toRevision, keyPrefixes }) =>
        Number(fromRevision) <= Number(revision) &&
        Number(revision) <= Number(toRevision) &&
        (keyPrefixes?.some((prefix) => key.startsWith(prefix)) ?? true),
    )
  // The API server does not serve its internal keys.
  const isServed = ({ key = '' }: Change) =>
    !/^(compact_rev_key|\/registry\/(masterleases|peerserverleases|ranges)\/)/.test(key)
  return first.changes
    .filter(
      (change) => change.origin !== 'resync' && isServed(change) && !present.has(textOf(change)) && !isInGap(change),
    )
    .map(textOf)
}
