import type { Change } from '@/lib/contract'

/** Which changes of all clusters are configuration that somebody made. Pure. */

export interface LatelyChange {
  readonly cluster: string
  /** The newest change of its key. */
  readonly change: Change
  /** How often the key changed within what was read. */
  readonly times: number
}

/** Made by controllers out of configuration: their own spec changes follow from another change. */
const derivedResources = [
  'pods',
  'replicasets',
  'events',
  'leases',
  'endpoints',
  'endpointslices',
  'controllerrevisions',
  'jobs',
  'masterleases',
]
const derived = new Set(derivedResources)
/** For a question that leaves them out. */
export const withoutDerived = derivedResources.map((resource) => `-${resource}`)

function isDerived(change: Change): boolean {
  const resource = change.resource?.split('/').pop() ?? ''
  return derived.has(resource) || derived.has(resource.split('.')[0] ?? '')
}

/** A plain key that is written so often is a counter, or a program that saves the same settings over and over. */
const COUNTER_TIMES = 10
/** So many new plain keys beside each other are what a program stores, not how it is configured. */
const DATA_KEYS = 5

const branchOf = (change: Change): string => keyOf(change).replace(/[^/]*$/, '')

const keyOf = (change: Change): string => change.key ?? change.keyBase64 ?? ''

/**
 * Newest first, each key once. A key under a lease lives only as long as its client: sessions and locks are not
 * configuration, also not when they are deleted.
 */
export function latelyChanged(
  pages: readonly { readonly cluster: string; readonly changes: readonly Change[] }[],
  count: number,
): readonly LatelyChange[] {
  return pages
    .flatMap(({ cluster, changes }) => {
      const made = changes.filter(({ name, op }) => name === null && op === 'create').map(branchOf)
      const isData = (change: Change) =>
        change.name === null && made.filter((branch) => branch === branchOf(change)).length >= DATA_KEYS
      const leased = new Set(changes.filter((change) => change.leaseId !== null && change.leaseId !== '0').map(keyOf))
      return oncePerKey(
        cluster,
        changes.filter((change) => !isDerived(change) && !isData(change) && !leased.has(keyOf(change))),
      ).filter(({ change, times }) => change.name !== null || times < COUNTER_TIMES)
    })
    .sort(
      (a, b) =>
        Date.parse(b.change.at) - Date.parse(a.change.at) || Number(b.change.revision) - Number(a.change.revision),
    )
    .slice(0, count)
}

/** Takes changes newest first. */
function oncePerKey(cluster: string, changes: readonly Change[]): readonly LatelyChange[] {
  const byKey = new Map<string, LatelyChange>()
  for (const change of changes) {
    const newest = byKey.get(keyOf(change))
    if (newest === undefined) byKey.set(keyOf(change), { cluster, change, times: 1 })
    else byKey.set(keyOf(change), { ...newest, times: newest.times + 1 })
  }
  return [...byKey.values()]
}

/** The same filter for the changes of one cluster, which must be newest first. */
export const configurationOf = (changes: readonly Change[], count = changes.length): readonly Change[] =>
  latelyChanged([{ cluster: '', changes }], count).map(({ change }) => change)
