import { summarySuffix } from '../../format/summarySuffix'
import type { AcknowledgeableAlert, ChangeRow, StoreReader } from '../../store'
import { changeWithId } from '../changes/changeWithId'
import type { Masker } from './masker'
import { maskedSummaryOf, type Quote, quotesOfSummary } from './summariesToRedact'

/**
 * An alert keeps only its newest change, but its transitions and notifications can quote changes of other keys. Those
 * changes are looked up in the history (ADR 0003).
 */

/** A text of a transition or a notification. */
export interface EarlierText {
  readonly text: string
  /** What the alert has now in place of this text. */
  readonly current: string
  readonly atMs: number
  /** The quoted change, if it was recorded. */
  readonly changeId?: string | undefined
}

type Reader = Pick<StoreReader, 'changes' | 'valueWritten'>
type NewestChange = NonNullable<AcknowledgeableAlert['newestChange']>

const redactedDetails = '(details redacted)'
const maxChangesRead = 2_000
const maxChangesMasked = 20
const delimiterLength = 3

/** The part of a summary that every text about its change quotes. */
const detailsIn = (summary: string | null) => summarySuffix(summary ?? '').slice(': '.length)

/** Gains are not stored apart from the text that quotes them, so the whole text is replaced. */
export function earlierGainsToRedact(
  masker: Masker,
  { newestChange }: AcknowledgeableAlert,
  { text, current }: Pick<EarlierText, 'text' | 'current'>,
): Quote[] {
  const gains = newestChange?.gains
  if (!gains || !masker.hidesGains || !current.includes(gains)) return []
  return text.includes(gains) || text === redactedDetails ? [] : [{ before: text, after: redactedDetails }]
}

/** Returns what the current rules redact in `earlier`. `reader` must return the values as stored. */
export async function earlierSummariesToRedact(
  reader: Reader,
  masker: Masker,
  alert: AcknowledgeableAlert,
  earlier: EarlierText,
): Promise<Quote[]> {
  const { cluster, newestChange } = alert
  const { text, current, changeId } = earlier
  if (newestChange === null || text === current || detailsIn(text) === '') return []
  if (!current.includes(detailsIn(newestChange.summary))) return []
  const isCovered = !isAboutOneKey(alert, newestChange) || masker.covers(Buffer.from(newestChange.key))
  const candidates = isCovered ? await candidatesFor(reader, alert, earlier) : []
  const isSource = (change: ChangeRow) =>
    changeId === undefined ? isQuoted(change, earlier, newestChange) : text === change.summary
  const masked = (change: ChangeRow) => maskedSummaryOf(reader, masker, cluster, change)
  const quotes: Quote[][] = []
  for (const change of candidates.filter(isSource))
    quotes.push(quotesOfSummary(change.summary ?? '', await masked(change)))
  if (quotes.length > 0) return quotes.flat()
  // A text that was written between a new rule and its purge quotes the masked summary.
  for (const change of candidates.filter(({ key }) => masker.covers(key)).slice(0, maxChangesMasked)) {
    if (isSource({ ...change, summary: await masked(change) })) return []
  }
  const isPlainWord = !text.includes(' ')
  const after = isCovered && masker.hasOwnRules && !isPlainWord ? redactedDetails : masker.maskSummary(text)
  return quotesOfSummary(text, after ?? text)
}

function isAboutOneKey({ labels }: AcknowledgeableAlert, { key }: NewestChange): boolean {
  const { resource = `${labels.kind}s`.toLowerCase(), namespace, name } = labels
  const [plural] = resource.split('.')
  return labels.key === key || key.endsWith(`/${plural}/${namespace === undefined ? '' : `${namespace}/`}${name}`)
}

async function candidatesFor(reader: Reader, { cluster }: AcknowledgeableAlert, { atMs, changeId }: EarlierText) {
  if (changeId !== undefined) return [(await changeWithId(reader, cluster, changeId)) ?? []].flat()
  return reader.changes(cluster, { toMs: atMs }, { order: 'desc', limit: maxChangesRead, after: null })
}

/** Another change's summary can be a part of the quoted one, so the object's name or the surrounding text must match too. */
function isQuoted(change: ChangeRow, { text, current }: EarlierText, newestChange: NewestChange): boolean {
  if (!text.includes(detailsIn(change.summary))) return false
  const nameIn = (key: string) => key.slice(key.lastIndexOf('/') + 1)
  const [lead = '', ...rest] = `\n${current}\n`.split(newestChange.summary)
  const namesObject = current.replace(newestChange.summary, '').includes(nameIn(newestChange.key))
  if (namesObject || rest.length === 0) return text.includes(nameIn(Buffer.from(change.key).toString()))
  const tail = rest.join(newestChange.summary)
  return `\n${text}\n`.includes(`${lead.slice(-delimiterLength)}${change.summary}${tail.slice(0, delimiterLength)}`)
}
