import type { QuoteSource, Wording, Wordings } from '../../contract'
import { createBoundedCache } from '../../core/boundedCache'
import { groupBy } from '../../core/groupBy'
import { perReader } from '../../history/common/readerCache'
import type { ClusterRef } from '../../store'
import { textOf } from '../rules/wording'
import { clusterWithId } from './clusterWithId'
import type { QuoteContext, QuotedTexts, ReadSources } from './quoteContext'

export type RenderOptions = Omit<QuoteContext, 'cluster'>

export type Render = (text: Wording) => string

const cacheBytes = 4 * 1024 * 1024
const caches = perReader(() => createBoundedCache<string, QuotedTexts>(cacheBytes))

/**
 * Reads what these texts quote, and returns the function that renders them. The UI, the CLI and every channel get
 * recorded text in an alert only from here (ADR 0170).
 */
export async function renderQuotes(
  options: RenderOptions,
  { id, name }: ClusterRef,
  texts: readonly Wording[],
): Promise<Render> {
  const { reader, withValues, onError } = options
  const sources = texts.flat().flatMap((part) => (typeof part === 'string' ? [] : part.source))
  const keys = new Map(sources.map((source) => [source, Object.values(source).join('\n')]))
  const found = new Map<string | undefined, QuotedTexts>()

  async function read(): Promise<void> {
    const cache = caches(reader)
    // The count changes with every purge and every new set of rules.
    const version = `${id} ${await reader.purgeCount({ id, name })} ${withValues} ${options.isSent} `
    const missing = new Map<string, QuoteSource>()
    for (const [source, key] of keys) {
      const known = cache.get(version + key)
      if (known === undefined) missing.set(key, source)
      else found.set(key, known)
    }
    const cluster = missing.size === 0 ? null : await clusterWithId(reader, { id, name })
    if (cluster === null) return
    // Loading the code that diagnoses objects would delay the first page.
    const { sourceReaders } = await import('./sources')
    for (const [type, own] of groupBy([...missing.values()], (source) => source.type)) {
      // TypeScript cannot infer that the sources of a group have the type of its reader.
      const readSources = sourceReaders[type] as ReadSources<typeof type>
      const results = (await readSources({ ...options, cluster }, own).catch(onError)) ?? []
      for (const [at, result] of results.entries()) {
        if (result === undefined) continue
        const key = own[at] && keys.get(own[at])
        found.set(key, result)
        cache.set(version + key, result, 2 * Object.values(result ?? {}).join().length)
      }
    }
  }
  if (keys.size > 0) await read().catch(onError)
  return (text) => textOf(text, ({ source, field }) => found.get(keys.get(source))?.[field])
}

interface Texts {
  readonly summary: string
  readonly annotations: Readonly<Record<string, string>>
  readonly wordings?: Wordings | undefined
}

export const wordingsIn = ({ wordings = {} }: Texts): Wording[] => Object.values(wordings)

/** Returns an alert, or its copy in a message, with its quotes filled in. */
export function rendered<Alert extends Texts>(alert: Alert, render: Render): Alert {
  if (alert.wordings === undefined) return alert
  const annotations = { ...alert.annotations }
  let { summary } = alert
  for (const [name, wording] of Object.entries(alert.wordings)) {
    const text = render(wording)
    if (name === 'summary') summary = text
    if (name in annotations) annotations[name] = text
  }
  return { ...alert, summary, annotations, wordings: undefined }
}
