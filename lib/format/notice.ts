import type { Alert } from '../contract'
import { listText } from '../core/text/listText'
import { plural } from './units'

/** The words that lists and messages share for a notice. */

/** Without an audit log, one run of Helm has the authors `helm` and `Helm`, and none for its deletions. */
export function distinctAuthors(authors: readonly string[]): string[] {
  const named = authors.map((author) => author || 'an unknown author')
  return [...new Set(named.map((author) => (author === 'Helm' ? 'helm' : author)))].sort()
}

type Operation = NonNullable<Alert['operation']>

/** Returns a sentence such as "ada made 42 changes: Helm install of search, revision 1". */
export function operationSentence({
  authors,
  changes,
  title,
  isPartial = false,
  widensAccess = false,
}: Pick<Operation, 'authors' | 'changes' | 'title'> & Partial<Operation>): string {
  const count = `${isPartial ? 'at least ' : ''}${plural(changes, 'change')}`
  return `${listText(authors)} made ${count}${widensAccess ? ', including wider access' : ''}: ${title}`
}

/** The summary of an alert, or of the operation that it stands for. */
export const entrySummary = ({ cluster, rule, summary, operation }: Alert): string =>
  operation === undefined ? summary : `${cluster}: ${rule}: ${operationSentence(operation)}`
