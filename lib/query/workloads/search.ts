import type { InputOf } from '../../contract'
import { badRequest } from '../../core/errors'
import { looksLikeSelector, parseSelector } from '../../kubernetes/dependencies/parseSelector'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import type { TrackedPage, TrackedQuery } from '../../store/interfaces/workloads'
import type { LabelsAndImages } from './labelsAndImages'

/** Filters a list of workloads by labels and images, which the derived rows lack (ADR 0054). */

/** In a longer list, a word that matches names is not also looked for in every object. */
const maxReadForWord = 5_000

export type WorkloadSearch = Pick<InputOf<'workloads'>, 'q' | 'selector' | 'image'>

export async function searchedPage(
  { q = '', selector = '', image = '' }: WorkloadSearch,
  readPage: (overrides: Partial<TrackedQuery>) => Promise<TrackedPage>,
  readObjects: () => Promise<ReadonlyMap<number, LabelsAndImages>>,
): Promise<TrackedPage & { unsearched?: number }> {
  const isFiltered = selector !== '' || image !== ''
  if (q === '' && !isFiltered) return readPage({})
  const required = parseSelector(selector)
  if (typeof required === 'string') throw badRequest('selector', `selector: ${required}`)
  const count = async (overrides: Partial<TrackedQuery>) =>
    (await readPage({ offset: 0, limit: 0, groupsRuns: false, ...overrides })).counts.total
  const typed = looksLikeSelector(q) ? parseSelector(q) : null
  // The text of a reason can contain an operator too.
  if (typeof typed === 'string' && (await count({})) === 0) throw badRequest('q', typed)
  // Every row contains the empty text, and this count shares the store's kept rows with the page.
  const anyText = q === '' ? {} : { text: '' }
  const all = await count(anyText)
  if (all > maxReadForWord && !isFiltered && typed === null && !/[:/@]/.test(q)) {
    const byName = await count({})
    if (byName > 0) return { ...(await readPage({})), unsearched: all - byName }
  }
  const objects = [...(await readObjects())]
  const idsOf = (matches: (one: LabelsAndImages) => boolean) =>
    new Set(objects.filter(([, one]) => matches(one)).map(([keyId]) => keyId))
  const passesFilters = ({ labels, images }: LabelsAndImages) =>
    matchesSelector(required, labels) && (image === '' || hasImage(images, image))
  const hasText = ({ labels, images }: LabelsAndImages) =>
    typed !== null && typeof typed !== 'string'
      ? matchesSelector(typed, labels)
      : Object.hasOwn(labels, q) || hasImage(images, q) || contains(Object.values(labels), q)
  const page = await readPage({
    ...(isFiltered && { among: idsOf(passesFilters) }),
    ...(q !== '' && { withText: idsOf(hasText) }),
  })
  return { ...page, unsearched: all - (await count({ ...anyText, among: idsOf(() => true) })) }
}

const contains = (values: readonly unknown[], text: string) =>
  values.some((value) => String(value).toLowerCase().includes(text.toLowerCase()))

/** Scanners print normalized references. A plain word does not match those, or `library` would find most images. */
const hasImage = (images: readonly string[], text: string) =>
  contains(images, text) || (/[:/@]/.test(text) && contains(images.flatMap(normalizedForms), text))

/** Adds the registry and the tag that a container runtime assumes. A digest can also be written without the tag. */
function normalizedForms(image: string): string[] {
  const [, name = '', tag, digest = ''] = /^(.*?)(:[\w.-]+)?(@.*)?$/s.exec(image) ?? []
  const path = name.replace(/^(index\.)?docker\.io\//, '')
  const hasRegistry = /^(localhost|[^/.:]*[.:][^/]*)\//.test(path)
  const repository = hasRegistry ? path : `docker.io/${path.includes('/') ? '' : 'library/'}${path}`
  return digest === '' ? [repository + (tag ?? ':latest')] : [repository + digest, repository + (tag ?? '') + digest]
}
