import type { InputOf } from '../../contract'
import { prefixesLeftOut } from '../../contract/history/correctedPrefixes'
import { badRequest } from '../../core/errors'
import { keyIfGiven, prefixOf, prefixRange } from '../../core/text/keyBytes'
import { parseInstant } from '../../core/time/instant'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ChangeFilter, ClusterRow } from '../../store/store'
import { authorFilterOf, routineOfPeople } from '../audit/authorFilter'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { withStoredKey } from '../common/storedKey'

/** The filter parameters shared by the single-cluster and all-clusters change lists. */
export type FilterParams = Omit<InputOf<'changes'>, 'cluster' | 'order' | 'limit' | 'cursor' | 'values'>

/** Converts request parameters to a store filter, and resolves resource names for this cluster. */
export async function changeFilter(
  scope: Pick<Scope, 'reader' | 'nowMs'>,
  cluster: ClusterRow,
  input: FilterParams,
): Promise<ChangeFilter> {
  const filter = filterOf(await withStoredKey(scope, cluster, input), scope.nowMs)
  const names = input.author?.map((name) => withCommas(name.trim())).filter((name) => name !== '')
  const by = await authorFilterOf(scope, cluster, { names, people: input.people === 'true' })
  if (by !== null) filter.by = by
  if (filter.significances?.includes('status') === false) filter.routine = await routineOfPeople(scope, cluster, names)
  const marked = prefixesLeftOut(snapshotOf(cluster, scope.nowMs)?.document.corrections?.notConfiguration, input)
  if (marked.length > 0) filter.notUnder = marked
  const requested = input.resource ?? []
  if (requested.length === 0) return filter
  const known = await scope.reader.resourcesOf(cluster)
  const resolve = (names: readonly string[]) => names.flatMap((text) => resolveTypedResource(text, known))
  const included = requested.filter((text) => !text.startsWith('-'))
  const excluded = requested.filter((text) => text.startsWith('-')).map((text) => text.slice(1))
  if (included.length > 0) filter.resources = resolve(included)
  if (excluded.length > 0) filter.notResources = resolve(excluded)
  return filter
}

const withCommas = (item: string) => item.replaceAll('%2C', ',')

type MutableFilter = { -readonly [K in keyof ChangeFilter]: ChangeFilter[K] }

function filterOf(input: FilterParams, nowMs: number): MutableFilter {
  const key = keyIfGiven(input)
  if (key && input.prefix !== undefined) {
    throw badRequest('prefix', 'Specify either key or prefix, not both.')
  }
  const filter: MutableFilter = { orUnobserved: true, withoutRepeats: true }
  if (key) filter.key = key
  const prefix = prefixOf(input)
  if (prefix.length > 0) filter.keyRange = prefixRange(prefix)
  if (input.onlyUpdatesUnder?.length) filter.onlyUpdatesUnder = input.onlyUpdatesUnder.map(withCommas)
  if (input.notUpdatesOf?.length) filter.notUpdatesOf = input.notUpdatesOf.map((one) => Buffer.from(withCommas(one)))
  if (input.epoch !== undefined) filter.epoch = input.epoch
  if (input.namespace?.length) filter.namespaces = input.namespace
  if (input.name) filter.name = input.name
  if (input.manager?.length) filter.managers = input.manager
  if (input.user) filter.user = input.user
  if (input.op?.length) filter.ops = input.op
  if (input.significance?.length) filter.significances = input.significance
  if (input.q) filter.text = input.q
  if (input.from !== undefined) filter.fromMs = parseInstant(input.from, nowMs, 'from')
  // `now` sets no upper bound. If the clock was ahead during recording, some changes have times in the future.
  if (input.to !== undefined && input.to !== 'now') filter.toMs = parseInstant(input.to, nowMs, 'to')
  if (input.fromRevision !== undefined) filter.fromRevision = BigInt(input.fromRevision)
  if (input.toRevision !== undefined) filter.toRevision = BigInt(input.toRevision)
  return filter
}
