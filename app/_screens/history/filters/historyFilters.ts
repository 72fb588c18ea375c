import type { QueryParams } from '@/app/_client/api'
import { listParam } from '@/app/_client/urlState'
import type { ChangeSelector } from '@/lib/contract'
import { type KeyName, presets, significancesOfPeople } from '@/lib/contract/plain'
import { parsePrintedKey, printKey, printKeyName } from '@/lib/core/text/printedKey'
import { typeLabel } from '@/lib/format/changeLabels'

/** Converts change log filters to and from URL parameters. Invalid values are ignored, because users edit links. */

export const listFilters = ['resource', 'namespace', 'author', 'manager', 'op', 'significance'] as const
export type ListFilter = (typeof listFilters)[number]
export const textFilters = ['name', 'user', 'prefix', 'key', 'keyBase64'] as const
export type TextFilter = (typeof textFilters)[number]
export type FilterName = ListFilter | TextFilter

export interface HistoryFilters {
  readonly q: string
  readonly lists: Readonly<Record<ListFilter, readonly string[]>>
  readonly texts: Readonly<Record<TextFilter, string>>
  /** Whether to show heartbeats and status writes. */
  readonly noise: boolean
  /** Whether to leave out the changes of automation. */
  readonly people: boolean
}

/** The valid values of the enum filters. Other values in a URL are ignored. */
export const enumFilterValues = {
  op: ['create', 'update', 'delete'],
  significance: ['spec', 'metadata', 'status', 'heartbeat', 'none'],
} as const satisfies Partial<Record<ListFilter, readonly string[]>>

const defaultSignificances = ['spec', 'metadata'] as const

export function parseFilters(params: URLSearchParams): HistoryFilters {
  const list = (name: ListFilter) => {
    const items = splitList(listParam(params, name))
    if (name !== 'op' && name !== 'significance') return items
    const known: readonly string[] = enumFilterValues[name]
    return items.filter((item) => known.includes(item))
  }
  const text = (name: TextFilter) => params.get(name) ?? ''
  return {
    q: params.get('q') ?? '',
    lists: {
      resource: list('resource'),
      namespace: list('namespace'),
      author: list('author'),
      manager: list('manager'),
      op: list('op'),
      significance: list('significance'),
    },
    texts: {
      name: text('name'),
      user: text('user'),
      prefix: text('prefix'),
      key: text('key'),
      keyBase64: text('keyBase64'),
    },
    noise: params.get('noise') === '1',
    people: params.get('people') === '1',
  }
}

/** Splits on commas. A comma inside an item is encoded as %2C, as in `useUrlList`. */
export function splitList(text: string): readonly string[] {
  const items = text.split(',').filter((item) => item !== '')
  return [...new Set(items.map((item) => item.replaceAll('%2C', ',').replaceAll('%25', '%')))]
}

/** Encodes a list as a URL parameter. An empty list yields null, which removes the parameter. */
export function joinList(items: readonly string[]): string | null {
  if (items.length === 0) return null
  return items.map((item) => item.replaceAll('%', '%25').replaceAll(',', '%2C')).join(',')
}

/** Whether the user searches for text or a key. A search shows all matching changes, including noise. */
export function isSearching({ q, texts }: HistoryFilters): boolean {
  return q !== '' || texts.prefix !== '' || texts.key !== '' || texts.keyBase64 !== ''
}

/** Returns the values of `significance` (such as `spec` or `status`) that the log shows, or null for all values. */
export function shownSignificances(filters: HistoryFilters): readonly string[] | null {
  if (filters.lists.significance.length > 0) return filters.lists.significance
  if (filters.noise || isSearching(filters)) return null
  return filters.people ? significancesOfPeople : defaultSignificances
}

/** Whether heartbeats and status writes are hidden by default, as opposed to by a significance filter. */
export function hidesNoise(filters: HistoryFilters): boolean {
  return filters.lists.significance.length === 0 && shownSignificances(filters) !== null
}

export const selectsAuthors = ({ people, lists }: HistoryFilters): boolean => people || lists.author.length > 0

/** True if no filter other than significance is set. The server's cluster-wide totals then apply to the log. */
export function isClusterWide(filters: HistoryFilters): boolean {
  const { resource, namespace, manager, op } = filters.lists
  const lists = [resource, namespace, manager, op]
  return (
    !isSearching(filters) &&
    filters.texts.name === '' &&
    filters.texts.user === '' &&
    !selectsAuthors(filters) &&
    lists.every((list) => list.length === 0)
  )
}

/** Returns the single key that the log is filtered to, or an empty object. */
export function filteredKey({ texts }: HistoryFilters): KeyName {
  if (texts.key !== '') return { key: texts.key }
  return texts.keyBase64 === '' ? {} : { keyBase64: texts.keyBase64 }
}

/** Converts the filters to API parameters. The API accepts a key or a prefix, so the key takes precedence. */
export function requestParams(filters: HistoryFilters): QueryParams<'changes'> {
  const { lists, texts, q } = filters
  const nonEmptyText = (text: string) => (text === '' ? undefined : text)
  const nonEmptyList = <T extends string>(items: readonly T[]) => (items.length === 0 ? undefined : items)
  const one = filteredKey(filters)
  const shown = shownSignificances(filters)
  return {
    ...one,
    prefix: one.key !== undefined || one.keyBase64 !== undefined ? undefined : nonEmptyText(texts.prefix),
    resource: nonEmptyList(lists.resource),
    namespace: nonEmptyList(lists.namespace),
    name: nonEmptyText(texts.name),
    manager: nonEmptyList(lists.manager),
    user: nonEmptyText(texts.user),
    author: nonEmptyList(lists.author.map((name) => name.replaceAll(',', '%2C'))),
    people: filters.people ? 'true' : undefined,
    op: nonEmptyList(enumFilterValues.op.filter((op) => lists.op.includes(op))),
    significance: shown === null ? undefined : enumFilterValues.significance.filter((one) => shown.includes(one)),
    q: nonEmptyText(q.trim()),
  }
}

/** Converts the filters to those of an alert rule. Returns null if none is set, or if a rule cannot express one. */
export function ruleSelectorOf(filters: HistoryFilters): ChangeSelector | null {
  const { q, user, key, keyBase64, resource, namespace, name, manager, prefix, op, significance, people } =
    requestParams(filters)
  if (keyBase64 !== undefined || isClusterWide(filters)) return null
  const copy = <T>(list: readonly T[] | undefined) => (list?.length ? [...list] : undefined)
  return {
    resources: copy(resource),
    namespaces: copy(namespace),
    name,
    prefix,
    key,
    user,
    search: q,
    managers: copy(manager),
    authors: copy(filters.lists.author),
    people: people && true,
    ops: copy(op),
    significances: copy(significance),
    routine: significance?.includes('status') === false ? false : undefined,
  }
}

export interface ActiveHistoryFilter {
  readonly filter: FilterName
  readonly label: string
  readonly value: string
}

export const filterLabels: Readonly<Record<FilterName, string>> = {
  resource: 'resource',
  namespace: 'namespace',
  manager: 'manager',
  op: 'operation',
  significance: 'type',
  name: 'name',
  author: 'author',
  user: 'user, client or address',
  prefix: 'prefix',
  key: 'key',
  keyBase64: 'key',
}

function withPresetLabels(chosen: readonly string[]): string[] {
  const whole = Object.values(presets).filter(({ resources }) => resources.every((one) => chosen.includes(one)))
  return [...new Set(chosen.map((one) => whole.find(({ resources }) => resources.includes(one))?.label ?? one))]
}

/** Says what an empty result covers. */
export function describeSearch(filters: HistoryFilters): string {
  const { resource, significance } = filters.lists
  const chips = activeFilters(filters).map(({ label, value }) => `${label} ${value}`)
  const skipped = [
    significance.length === 0 && 'status updates',
    resource.length === 0 && 'routine work, Pods and Events',
  ]
    .filter(Boolean)
    .join(', ')
  return [
    filters.q !== '' && `Searched authors, keys, summaries, and changed fields and lines for “${filters.q}”.`,
    filters.q !== '' && skipped !== '' && `The values of ${skipped} are searched only if a filter selects them.`,
    filters.people && 'Changes by automation are left out.',
    (filters.q !== '' || filters.texts.user !== '' || selectsAuthors(filters)) &&
      'User names are known only from a Kubernetes audit log.',
    chips.length > 0 && `Filters: ${chips.join('; ')}.`,
  ]
    .filter(Boolean)
    .join(' ')
}

export const typeLabelsOf = (chosen: readonly string[]): string[] =>
  enumFilterValues.significance.filter((one) => chosen.includes(one)).map((one) => typeLabel(one))

function listChipText(filter: ListFilter, items: readonly string[]): string {
  if (filter === 'author') return items.map((name) => name.replace(/^-/, 'not ')).join(', ')
  if (filter === 'significance') return typeLabelsOf(items).join(' or ')
  return (filter === 'resource' ? withPresetLabels(items) : items).join(' or ')
}

function chipText(filter: TextFilter, text: string): string {
  if (filter === 'keyBase64') return printKeyName({ keyBase64: text })
  const isExactKey = (filter === 'key' || filter === 'prefix') && parsePrintedKey(text) === null
  return isExactKey ? printKey(text) : text
}

/** Returns one chip per active filter, in a fixed order. */
export function activeFilters({ lists, texts }: HistoryFilters): readonly ActiveHistoryFilter[] {
  const chips = [
    ...listFilters.map((filter) => ({ filter, value: listChipText(filter, lists[filter]) })),
    ...textFilters.map((filter) => ({ filter, value: chipText(filter, texts[filter]) })),
  ]
  return chips.filter(({ value }) => value !== '').map((chip) => ({ ...chip, label: filterLabels[chip.filter] }))
}

/** The URL update that removes every filter. */
export const allFilterParams: Readonly<Record<string, null>> = Object.fromEntries(
  ['q', 'noise', 'people', ...listFilters, ...textFilters].map((name) => [name, null]),
)

/** Whether the default range of these filters is the whole history. */
export const coversAllHistory = (filters: HistoryFilters): boolean =>
  isSearching(filters) || filters.texts.user !== '' || selectsAuthors(filters) || filters.lists.resource.length > 0
