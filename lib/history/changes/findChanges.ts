import { parsePrintedKey } from '../../core/text/printedKey'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ChangeFilter, ChangePosition, ChangeRow, ClusterRow, StoreReader } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import type { Scope } from '../common/scope'
import { changesText } from './changedText'
import { patternOf } from './searchedLines'

type Page = Parameters<StoreReader['changes']>[2]

export interface FoundChanges {
  readonly rows: ChangeRow[]
  /** The first change whose value was not searched, if there is one. */
  readonly unsearched?: ChangeRow
}

/** Values have no index, so a request searches only this many. A large value counts once for every `bytesPerValue`. */
export const valuesPerRequest = 2_000
const bytesPerValue = 16 * 1024
const valuesPerRead = 100

/**
 * Lists the changes that match a user's filter. Unlike in the store, a namespace includes its Namespace object, and
 * `text` also matches authors and values. All reads use the caller's reader, so its permissions and masking apply.
 */
export async function findChanges(
  scope: Pick<Scope, 'reader' | 'signal'>,
  cluster: ClusterRow,
  filter: ChangeFilter,
  page: Page,
  maxValues = valuesPerRequest,
): Promise<FoundChanges> {
  const read = async (wanted: ChangeFilter, part = page) => {
    const lists = await mapInBatches(withNamespaceObjects(wanted), (one) => scope.reader.changes(cluster, one, part))
    return merge(lists.flat(), part)
  }
  const { text, ...others } = filter
  let rows = await read(filter)
  if (text === undefined) return { rows }
  /** Once the page is full, changes beyond its last row cannot be part of it. */
  const withinPage = () => {
    const last = rows[page.limit - 1]
    const isOneEpoch = last !== undefined && cluster.epochs.length === 1
    return isOneEpoch ? { ...others, [page.order === 'desc' ? 'fromRevision' : 'toRevision']: last.revision } : others
  }
  rows = merge([...rows, ...(await read({ ...withinPage(), author: text }))], page)
  // A name with escapes is not a part of its key.
  const printed = parsePrintedKey(text)
  if (printed !== null) rows = merge([...rows, ...(await read({ ...withinPage(), keyPart: printed }))], page)
  // kubectl names an object as KIND/NAME, which is not a part of its key. The CLI also accepts KIND/NAMESPACE/NAME.
  const [, kind, namespace, name] = /^([\w.-]+)\/(?:([\w-]+)\/)?([^\s/]+)$/.exec(text) ?? []
  if (
    kind &&
    name &&
    name === (filter.name ?? name) &&
    !(namespace && filter.namespaces?.includes(namespace) === false)
  ) {
    const known = filter.resources ?? (await scope.reader.resourcesOf(cluster))
    const resources = resolveTypedResource(kind, known).filter((one) => known.includes(one))
    const object = { ...withinPage(), resources, name, ...(namespace && { namespaces: [namespace] }) }
    if (resources.length > 0) rows = merge([...rows, ...(await read(object))], page)
  }
  // A few plain words can match separately, as in "ben checkout". Other text is a phrase, such as "replicas: 3".
  const words = /^\p{L}[^\s"':=]*( \p{L}[^\s"':=]*){1,4}$/u.test(text) ? text.split(' ') : []
  const patterns = (words.length > 0 ? words : [text]).map(patternOf)
  let left = maxValues
  for (let { after } = page; ;) {
    scope.signal?.throwIfAborted()
    const [wanted, part] = [configurationOnly(withinPage()), { ...page, after, limit: valuesPerRead }]
    const batch = await read(wanted, part)
    const revisions = batch.map(({ revision }) => revision).sort((a, b) => Number(a - b))
    const inBatch = { ...wanted, fromRevision: revisions[0] ?? 0n, toRevision: revisions.at(-1) ?? 0n }
    const byAuthor = await mapInBatches(words, (author) => read({ ...inBatch, author }, part))
    const unmatched = (row: ChangeRow) =>
      patterns.filter((_, at) => !byAuthor[at]?.some((other) => compare(row, other, page) === 0))
    const last = rows[page.limit - 1]
    const candidates = batch.filter((row) => last === undefined || compare(row, last, page) < 0)
    const searched = candidates.filter(({ valueBytes }) => {
      // The first value is searched whatever its size, so that a continued search always advances.
      const isAllowed = left > 0
      left -= Math.max(1, valueBytes / bytesPerValue)
      return isAllowed
    })
    const matches = await mapInBatches(searched, (row) => changesText(scope.reader, cluster, row, unmatched(row)))
    rows = merge([...rows, ...searched.filter((_, at) => matches[at])], page)
    const unsearched = candidates[searched.length]
    if (unsearched !== undefined) {
      const end = rows[page.limit - 1]
      return end !== undefined && precedes(end, unsearched, page.order) ? { rows } : { rows, unsearched }
    }
    if (candidates.length < valuesPerRead) return { rows }
    after = batch.at(-1) ?? null
  }
}

/** Most writes are status updates, routine work, Pods and Events. Their values are searched only if the filter selects them. */
function configurationOnly(filter: ChangeFilter): ChangeFilter {
  const isSelected = (filter.resources ?? filter.key) !== undefined
  const generated = isSelected ? [] : ['pods', 'events']
  const notResources = [...(filter.notResources ?? []), ...generated]
  const routine = isSelected && filter.significances === undefined ? 'all' : undefined
  return { significances: ['spec', 'metadata'], routine, ...filter, notResources }
}

export function withNamespaceObjects(filter: ChangeFilter): ChangeFilter[] {
  const { namespaces = [], ...others } = filter
  if (filter.resources?.includes('namespaces') === false) return [filter]
  const names = namespaces.filter((name) => name === (filter.name ?? name))
  return [filter, ...names.map((name) => ({ ...others, resources: ['namespaces'], name }))]
}

const compare = (a: ChangePosition, b: ChangePosition, { order }: Pick<Page, 'order'>) =>
  (order === 'asc' ? 1 : -1) * (a.epoch - b.epoch || Number(a.revision - b.revision) || a.ordinal - b.ordinal)

export const precedes = (a: ChangePosition, b: ChangePosition, order: Page['order']) => compare(a, b, { order }) < 0

const maxOrdinal = 2 ** 31 - 1

/** The position after which a list continues with this change. */
export function positionBefore({ epoch, revision, ordinal }: ChangePosition, order: Page['order']): ChangePosition {
  if (order === 'desc') return { epoch, revision, ordinal: ordinal + 1 }
  return ordinal > 0
    ? { epoch, revision, ordinal: ordinal - 1 }
    : { epoch, revision: revision - 1n, ordinal: maxOrdinal }
}

function merge(rows: ChangeRow[], page: Page): ChangeRow[] {
  rows.sort((a, b) => compare(a, b, page))
  return rows.filter((row, at) => at === 0 || compare(row, rows[at - 1] ?? row, page) !== 0).slice(0, page.limit)
}
