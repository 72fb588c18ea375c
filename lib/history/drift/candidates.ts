import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { prefixRange } from '../../core/text/keyBytes'
import { derivedResources } from '../../explain/operation'
import { releasePrefix } from '../../explain/rules/release'
import { type ParsedKey, parseKey } from '../../kubernetes/decode/parseKey'
import { isWorkingState } from '../../kubernetes/routine/workingState'
import type { ChangeFilter, ChangeRow, CommitMark } from '../../store/store'
import { authorFilterOf } from '../audit/authorFilter'
import { firstReadsOf } from '../common/firstReads'
import type { DriftScope } from './driftScope'

/** Finds the keys that a search for drift must look at, without reading the writes of controllers and tools. */

type Namespaces = Pick<ChangeFilter, 'namespaces'>

const pageLimit = 2_000
/** The newest edits by people or by unknown writers that the first search reads. */
export const maxSuspectEdits = 200_000
const edits = ['spec', 'metadata'] as const
/** The names also match users, so `*helm*` would hide the edits of a Wilhelm. */
const withoutHelm = ['-helm', '-helm.exe', '-terraform-provider-helm*']
/** Controllers and kubelets write these. */
const uncheckedResources = [...derivedResources, 'nodes', 'csinodes', 'masterleases', 'ipaddresses', 'ranges']
/** The folders of the most numerous of them, which a listing skips. */
const skippedFolders = ['endpointslices', 'events', 'leases', 'minions', 'pods', 'replicasets', 'services/endpoints']

export function isChecked(object: Pick<ChangeRow, 'resource' | 'namespace' | 'name'>): boolean {
  const resource = object.resource ?? ''
  return (
    isKubernetesObject(object) &&
    !uncheckedResources.includes(resource) &&
    !isWorkingState(resource) &&
    !(resource === 'secrets' && object.name?.startsWith(releasePrefix))
  )
}

export async function* liveObjects(scope: DriftScope, within: Namespaces): AsyncGenerator<Uint8Array> {
  const { reader, cluster, epoch, revision, roots } = scope
  const isWanted = (parsed: ParsedKey | null) => parsed !== null && isChecked(parsed)
  for (const root of roots) {
    const whole = prefixRange(root)
    const skipped = skippedFolders.map((folder) => prefixRange(`${root}${folder}/`))
    const ranges = [whole.from, ...skipped.map(({ to }) => to)].map((from, at) => ({
      from,
      to: skipped[at]?.from ?? whole.to,
    }))
    for (const range of ranges) {
      for (let afterKey: Uint8Array | null = null; ;) {
        const rows = await reader.keysAt(cluster, epoch, revision, range, { limit: pageLimit, afterKey, ...within })
        for (const { key } of rows) if (isWanted(parseKey(key, roots))) yield key
        afterKey = rows[pageLimit - 1]?.key ?? null
        if (afterKey === null) break
      }
    }
  }
}

async function* newestFirst(scope: DriftScope, filter: ChangeFilter): AsyncGenerator<ChangeRow> {
  const wanted = { epoch: scope.epoch, notResources: uncheckedResources, ...filter }
  for (let after: ChangeRow | null = null; ;) {
    const page = { order: 'desc', limit: pageLimit, after, withoutSummaries: true } as const
    const rows: ChangeRow[] = await scope.reader.changes(scope.cluster, wanted, page)
    yield* rows.filter(isKubernetesObject)
    after = rows[pageLimit - 1] ?? null
    if (after === null) return
  }
}

/** The edits that can be by hand. A removal or a deletion leaves no trace in `managedFields`, so only these show it. */
export async function* suspectEdits(scope: DriftScope, within: Namespaces): AsyncGenerator<ChangeRow> {
  const { cluster, epoch, revision: toRevision } = scope
  const filter = { ...within, toRevision, significances: edits }
  const firstRead = firstReadsOf(cluster).find((one) => one.epoch === epoch)?.through ?? 0n
  // A version that was found after a gap has the manager of only its last write.
  for (const gap of cluster.gaps.filter((one) => one.epoch === epoch && one.toRevision > firstRead))
    for await (const row of newestFirst(scope, {
      ...filter,
      fromRevision: gap.fromRevision,
      toRevision: gap.toRevision,
    }))
      if (row.origin === 'resync') yield row
  const by = await authorFilterOf(scope, cluster, { names: withoutHelm, people: true })
  if (by === null) return
  const later = { ...filter, fromRevision: firstRead + 1n }
  // Audited times would also select every controller's write that has no event.
  yield* newestFirst(scope, { ...later, by: { ...by, audited: [] }, routine: by.audited.length > 0 ? by : undefined })
  if (by.audited.length > 0) yield* newestFirst(scope, { ...later, user: 'kubectl' })
}

/** The writes between two commits that can begin or end a drift. An adoption changes only `managedFields`. */
export const writesBetween = (scope: DriftScope, within: Namespaces, after: CommitMark, through: CommitMark) =>
  newestFirst(scope, { ...within, committed: { after, through }, significances: [...edits, 'none'], routine: 'all' })

export const editsSince = (scope: DriftScope, within: Namespaces, fromMs: number) =>
  newestFirst(scope, { ...within, fromMs, toRevision: scope.revision, significances: edits })
