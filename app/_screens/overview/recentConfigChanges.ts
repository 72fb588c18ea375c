import type { Change } from '@/lib/contract'
import { derivedResources } from '@/lib/contract/plain'
import { isApplicationResource } from '@/lib/core/cluster/resourceLabel'
import { shortUser, writerOf } from '@/lib/format/author'
import { type ChangeEntry, entriesOf, isNoiseEntry } from '@/lib/format/changeEntries'
import { helmReleaseOf } from '@/lib/format/helmRelease'
import type { LoggedChange } from '../history/log/mergePages'

/** A key whose configuration a user changed. Derived objects and application data do not count as configuration. */
export interface RecentChange {
  /** The newest change of the row. */
  readonly change: Change
  /** How many of the loaded changes belong to the row. */
  readonly times: number
  /** Set if the row is an operation or repeated rewrites. Otherwise, it has one writer's other changes to one key. */
  readonly group?: ChangeEntry
}

const derived = new Set(derivedResources)
/** A `resource` filter that excludes the derived resources. */
export const withoutDerived = derivedResources.map((resource) => `-${resource}`)

function isDerived({ resource, significance }: Change): boolean {
  // Exclude leader and membership changes of applications, because other panels show them.
  if (isApplicationResource(resource)) return significance !== 'spec'
  return derived.has(resource?.split('.')[0] ?? '')
}

/** A plain key whose numeric value changes this many times is treated as a counter. */
const MIN_COUNTER_WRITES = 10

export const MAX_ROWS = 8

/** Rewrites and series are always the newest changes. They are listed last, and displace at most this many other rows. */
const MAX_NOISE_ROWS = 3

const keyOf = (change: Change): string => change.key ?? change.keyBase64 ?? ''

/**
 * Returns the rows of the configuration changes, newest first. Keys with a lease are sessions or locks, so they
 * are excluded, and so are their deletions.
 */
export function recentConfigChanges(changes: readonly Change[], count: number): readonly RecentChange[] {
  const entries = entriesOf(separateConfiguration(changes).configuration)
  const single = entries.flatMap(({ kind, change }) => (kind === 'change' ? change : []))
  const groups = entries
    .filter(({ kind }) => kind !== 'change')
    .map((group): RecentChange => ({ change: group.change, times: group.changes.length, group }))
  const rows = [...groups, ...oncePerKey(oncePerRelease(single))].sort(
    (a, b) =>
      Date.parse(b.change.at) - Date.parse(a.change.at) || Number(b.change.revision) - Number(a.change.revision),
  )
  const isNoise = ({ group }: RecentChange) => isNoiseEntry(group)
  const edits = rows.filter((row) => !isNoise(row))
  const noise = rows
    .slice(0, count)
    .filter(isNoise)
    .slice(0, Math.max(MAX_NOISE_ROWS, count - edits.length))
  return [...edits.slice(0, count - noise.length), ...noise]
}

/** Whether the edits after `afterMs` fill the panel, so that no older change can get a row. */
export function fillsPanel(changes: readonly LoggedChange[], afterMs: number): boolean {
  const edits = recentConfigChanges(changes, changes.length).filter(({ group }) => !isNoiseEntry(group))
  return edits.filter(({ change }) => Date.parse(change.at) > afterMs).length >= MAX_ROWS
}

/** Separates configuration from the counters that programs keep in plain keys. */
export function separateConfiguration(changes: readonly Change[]): { configuration: readonly Change[]; data: number } {
  const tally = (names: readonly string[]) =>
    names.reduce((counts, name) => counts.set(name, (counts.get(name) ?? 0) + 1), new Map<string, number>())
  const plain = changes.filter(({ name }) => name === null)
  const counted = tally(plain.filter(({ marks }) => marks?.includes('number-changed')).map(keyOf))
  const isData = (change: Change) => change.name === null && (counted.get(keyOf(change)) ?? 0) >= MIN_COUNTER_WRITES
  const leased = new Set(changes.filter(({ leaseId }) => leaseId !== null && leaseId !== '0').map(keyOf))
  const isLeased = (change: Change) =>
    change.significance !== 'spec' &&
    (leased.has(keyOf(change)) || (change.name === null && change.significance === 'metadata'))
  const written = changes.filter((change) => !isDerived(change) && !isLeased(change))
  const configuration = written.filter((change) => !isData(change))
  return { configuration, data: written.length - configuration.length }
}

/**
 * Keeps one change per Helm release: the newest write to its latest revision. An upgrade also marks the previous
 * revision as superseded and deletes old ones, which is only bookkeeping. `changes` must be sorted newest first.
 */
function oncePerRelease(changes: readonly Change[]): readonly Change[] {
  const latest = new Map<string, { readonly change: Change; readonly version: number }>()
  const deleted = new Set<string>()
  const others = changes.filter((change) => {
    const release = helmReleaseOf(change)
    if (release === null) return true
    const id = `${change.namespace}/${release.name}`
    const known = latest.get(id)
    // Ignore a release revision that was deleted before the `known` change. Even if its number is higher, it belongs to
    // a previous installation of the release.
    if (known !== undefined && change.op === 'delete') deleted.add(keyOf(change))
    if (known === undefined || (release.version > known.version && !deleted.has(keyOf(change))))
      latest.set(id, { change, version: release.version })
    return false
  })
  const releases = [...latest.values()].map(({ change, version }) => ({
    ...change,
    summary: change.op === 'delete' ? `Helm revision ${version} deleted` : `Helm revision ${version}`,
  }))
  return [...others, ...releases]
}

/** `changes` must be sorted newest first. */
function oncePerKey(changes: readonly Change[]): readonly RecentChange[] {
  const byKey = new Map<string, RecentChange>()
  for (const change of changes) {
    const id = JSON.stringify([keyOf(change), writerOf(change), change.manager])
    const newest = byKey.get(id)
    if (newest === undefined) byKey.set(id, { change, times: 1 })
    else byKey.set(id, { ...newest, times: newest.times + 1 })
  }
  return [...byKey.values()]
}

/** Like `recentConfigChanges`, for the changes of one cluster. They must be sorted newest first. */
export const configurationOf = (changes: readonly Change[], count = changes.length): readonly Change[] =>
  recentConfigChanges(changes, count).map(({ change }) => change)

/** Returns the users, or else the field managers, whose rewrites are at least a tenth of the changes. */
export function busiestWriters(changes: readonly Change[]): string[] {
  const counts = new Map<string, number>()
  for (const { kind, change, changes: writes } of entriesOf(changes)) {
    const name = change.by === undefined ? change.manager : shortUser(change.by.user)
    if ((kind === 'rewrites' || kind === 'batch') && name !== null)
      counts.set(name, (counts.get(name) ?? 0) + writes.length)
  }
  return [...counts].flatMap(([name, count]) => (count >= changes.length / 10 ? name : [])).sort()
}

/** An `author` filter that excludes these writers. */
export const withoutWriters = (names: readonly string[]) => names.map((name) => `-${name.replaceAll(',', '%2C')}`)
