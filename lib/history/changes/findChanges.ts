import { parsePrintedKey } from '../../core/text/printedKey'
import { resolveTypedResource } from '../../kubernetes/decode/typedResource'
import type { ChangeFilter, ClusterRow } from '../../store/store'
import { mapInBatches } from '../common/mapInBatches'
import type { Scope } from '../common/scope'
import { merge, type Page, precedes } from './positions'
import { type FoundChanges, searchEdits, valuesPerRequest } from './searchEdits'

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
  const edits = await searchEdits({ ...scope, cluster, read }, { ...withinPage(), text }, page, maxValues)
  rows = merge([...edits.rows, ...rows], page)
  const end = rows[page.limit - 1]
  const isBeyond = edits.unsearched && end && !precedes(edits.unsearched, end, page.order)
  return { rows, unsearched: isBeyond ? undefined : edits.unsearched }
}

export function withNamespaceObjects(filter: ChangeFilter): ChangeFilter[] {
  const { namespaces = [], ...others } = filter
  if (filter.resources?.includes('namespaces') === false) return [filter]
  const names = namespaces.filter((name) => name === (filter.name ?? name))
  return [filter, ...names.map((name) => ({ ...others, resources: ['namespaces'], name }))]
}
