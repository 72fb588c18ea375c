import type { Quote, QuoteSource, SourceOfType } from '../../contract'
import { AppError } from '../../core/errors'
import { mapInBatches } from '../../history/common/mapInBatches'
import type { ClusterRow, StoreReader } from '../../store'

export interface QuoteContext {
  /** The masked reader, which applies the current redaction rules. */
  readonly reader: StoreReader
  readonly cluster: ClusterRow
  readonly nowMs: number
  /** False for a channel without `quoteValues` (ADR 0092). */
  readonly withValues: boolean
  /** Set if the text leaves etcdscope, where no purge reaches it. */
  readonly isSent?: true
  /** Gets the error of a failed read. Its quotes are left out, so that a damaged value blocks no list or channel. */
  readonly onError: (error: unknown) => void
}

/** The texts of one source. Null if it has expired. */
export type QuotedTexts = Partial<Readonly<Record<Quote['field'], string>>> | null

/** Returns one result for each source, in order. It is undefined if the read has failed. */
export type ReadSources<Type extends QuoteSource['type']> = (
  context: QuoteContext,
  sources: readonly SourceOfType<Type>[],
) => Promise<(QuotedTexts | undefined)[]>

export function unlessExpired(error: unknown): null {
  if (error instanceof AppError && (error.code === 'NOT_COVERED' || error.code === 'NOT_FOUND')) return null
  throw error
}

/** For sources that cannot share their reads. */
export const oneByOne =
  <Source>(read: (context: QuoteContext, source: Source) => Promise<QuotedTexts>) =>
  (context: QuoteContext, sources: readonly Source[]) =>
    mapInBatches(sources, (source) =>
      read(context, source)
        .catch(unlessExpired)
        .catch((error) => void context.onError(error)),
    )
