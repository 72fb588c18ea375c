import type { OperationHeading } from '../../contract'
import { bytesOfText } from '../../core/text/keyBytes'
import { minuteMs } from '../../core/time/lengths'
import { chained, hullOf } from '../../core/time/timeSpan'
import { releasePrefix } from '../../explain/rules/release'
import { operationsOfAnySize } from '../../format/changeEntries'
import { formatUtc } from '../../format/units'
import { findChanges } from '../../history/changes/findChanges'
import { groupedChanges } from '../../history/changes/groupedChanges'
import { addCaveat } from '../../history/common/caveats'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { Scope } from '../../history/common/scope'
import { syncManagers } from '../../kubernetes/dependencies/syncs'
import type { ClusterRow } from '../../store/store'
import { operationHeading } from './operationHeading'

/** Finds the operations of a commit or of a Helm release, newest first. */

const maxFound = 5
const newest = (limit: number) => ({ order: 'desc', limit, after: null }) as const

export async function findOperations(scope: Scope, cluster: ClusterRow, text: string): Promise<OperationHeading[]> {
  const typed = text.toLowerCase()
  const [ofCommit, ofRelease] = await Promise.all([
    /^[0-9a-f]{7,64}$/.test(typed) ? syncsOf(scope, cluster, typed) : [],
    runsOf(scope, cluster, typed.split(/[\s,/]+/).filter(Boolean)),
  ])
  return [...ofCommit, ...ofRelease].slice(0, maxFound)
}

/** The words of a title that name no release, so that a title finds its operation. */
const fillers = /^(helm|release|revision|of|in|install|upgrade|rollback|v?\d+)$/
const maxWords = 8

async function runsOf(scope: Scope, cluster: ClusterRow, words: readonly string[]): Promise<OperationHeading[]> {
  if (words.length > maxWords) return []
  const version = words.findLast((word) => /^v?\d{1,9}$/.test(word))?.replace('v', '')
  const names = words.filter((word) => !fillers.test(word) && /^[a-z\d][a-z\d.-]+$/.test(word))
  const exact = await runsNamed(scope, cluster, names, `.v${version ?? ''}`)
  const rows = (exact.length > 0 || version !== undefined ? exact : await runsNamed(scope, cluster, names, ''))
    .filter(({ name, origin }) => origin === 'watch' && (version === undefined || name?.endsWith(`.v${version}`)))
    .sort((a, b) => b.atMs - a.atMs)
  const starts = await groupedChanges(scope, cluster, rows.slice(0, maxFound))
  return mapInBatches(
    starts.filter(({ grouping }) => grouping?.operation?.release !== undefined),
    (start) => operationHeading(scope, cluster, [start]),
  )
}

/** One word names the release, or with an empty `ending` begins its name. Any other word must be its namespace. */
async function runsNamed(scope: Scope, cluster: ClusterRow, words: readonly string[], ending: string) {
  const lists = await mapInBatches([...new Set(words)], (name) => {
    const namespaces = words.toSpliced(words.indexOf(name), 1)
    const keyPart = bytesOfText(`/${releasePrefix}${name}${ending}`)
    const filter = {
      resources: ['secrets'],
      ops: ['create'],
      keyPart,
      ...(namespaces.length > 0 && { namespaces }),
    } as const
    return namespaces.length > 1 ? Promise.resolve([]) : scope.reader.changes(cluster, filter, newest(50))
  })
  return lists.flat()
}

const sources = ['applications.argoproj.io', 'kustomizations.kustomize.toolkit.fluxcd.io']
/** A sync names its commit within this time of its writes. */
const syncMs = 10 * minuteMs
const maxSyncWrites = 1_000

/** The objects of a sync do not have its commit. Its Application or Kustomization shows when it ran. */
async function syncsOf(scope: Scope, cluster: ClusterRow, commit: string): Promise<OperationHeading[]> {
  const known = await scope.reader.resourcesOf(cluster)
  const resources = sources.filter((one) => known.includes(one))
  if (resources.length === 0) return []
  // Argo CD puts the commit into the request for a sync, which is rarer than its status and kept for longer.
  const searches = await mapInBatches([['spec', 'metadata'], ['status']] as const, (significances) =>
    findChanges(scope, cluster, { resources, significances, routine: 'all', text: commit }, newest(50)),
  )
  const mentions = searches.flatMap(({ rows }) => rows.map(({ atMs }) => ({ fromMs: atMs, toMs: atMs })))
  const found: OperationHeading[] = []
  let untilMs = Math.max(...searches.map(({ unsearched }) => unsearched?.atMs ?? 0))
  for (const { fromMs, toMs } of chained(mentions, 2 * syncMs)
    .map(hullOf)
    .reverse()
    .slice(0, maxFound)) {
    const filter = {
      managers: syncManagers,
      significances: ['spec', 'metadata'] as const,
      fromMs: fromMs - syncMs,
      toMs: toMs + syncMs,
    }
    const rows = await scope.reader.changes(cluster, filter, newest(maxSyncWrites))
    untilMs = Math.max(untilMs, rows[maxSyncWrites - 1]?.atMs ?? 0)
    const writes = await groupedChanges(scope, cluster, rows)
    const headings = await mapInBatches(operationsOfAnySize(writes).reverse(), (own) =>
      operationHeading(scope, cluster, own),
    )
    found.push(
      ...headings.filter(({ sync }) => [sync, ...(sync?.others ?? [])].some((one) => one?.commit.startsWith(commit))),
    )
  }
  if (found.length === 0 && untilMs > 0)
    addCaveat(scope, 'limit', `Commits may not be found before ${formatUtc(untilMs)}.`, null, untilMs)
  return found
}
