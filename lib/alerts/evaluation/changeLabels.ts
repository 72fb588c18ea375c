import type { Quote, Wording } from '../../contract'
import { textOfBytes } from '../../core/text/keyBytes'
import { printKey } from '../../core/text/printedKey'
import { authorOf } from '../../format/author'
import { changeSentence } from '../../format/changeSentence'
import { changeIdOf } from '../../history/changes/changeWithId'
import type { FedChange } from '../../history/changes/feed/readFeed'
import { forMessage } from '../../kubernetes/redact/forMessage'
import type { ChangeRow } from '../../store'
import { quoteOf, worded } from '../rules/wording'
import type { Details, Labels } from './measured'

export const anUnknownAuthor = 'an unknown author'
const noDetails = 'the details are not available'

/** Describes a change for alert templates. A group uses the details of its newest change. */
export function detailsOf(change: FedChange): Details {
  const { resource, namespace, name, nameInKey, op, explanation } = change
  const manager = shownManager(change)
  const id = changeIdOf(change)
  const known = {
    resource,
    namespace,
    name: nameInKey === undefined ? name : quoteOf({ type: 'change', id }, nameInKey, 'name'),
    manager: manager ?? 'an unknown manager',
    op,
    revision: String(change.revision),
    author: authorLabel(change, manager),
    changeId: id,
  }
  const details: Record<string, string | Quote> = { key: keyLabel(change.key) }
  for (const [label, value] of Object.entries(known)) if (value !== null) details[label] = value
  return { ...details, ...explanation }
}

/** Where other changes have a user, the bare name of a client would read as a further person. */
function authorLabel({ by, isUncertain, expectsAuthor }: FedChange, manager: string | null): string {
  if (by !== undefined) return authorOf(by)
  if (isUncertain || manager === null) return anUnknownAuthor
  return expectsAuthor ? `an unknown user of ${manager}` : manager
}

/** A rule holds the details of up to 200,000 changes, so the quote of the summary is added only for a text. */
export const withSummaryQuote = ({ changeId: id, ...details }: Details): Details =>
  id === undefined ? details : { ...details, changeId: id, summary: quoteOf({ type: 'change', id }, noDetails) }

/** Words a change as in "ada changed Deployment shop/checkout: replicas 2 → 3". Null if the details have no change. */
export function changeWording({ author, op, resource, namespace, key, name, changeId: id }: Details): Wording | null {
  const lead = changeSentence({ author, op, resource, namespace, key, name: name && '' })
  if (lead === null || id === undefined) return null
  return worded`${lead}${name ?? ''}${quoteOf({ type: 'change', id }, '', 'suffix')}`
}

/** A client chooses the name of its field manager. */
export const shownManager = ({ manager = null }: Partial<Pick<ChangeRow, 'manager'>>) =>
  manager && forMessage('words', manager)

/** Matchers compare the exact text. A binary key is escaped, so that it shares its label with no other. */
const keyLabel = (key: Uint8Array) => textOfBytes(key) ?? printKey(key)

/** Returns a function that extracts the `by` labels of a change. Missing and empty labels are omitted. */
export function groupingBy(by: readonly string[]): (change: FedChange, author: string) => Labels {
  return (change, author) => {
    const { resource, namespace, name, nameInKey } = change
    const all: Record<string, string | null> = {
      resource,
      namespace,
      name: nameInKey ?? name,
      manager: shownManager(change),
      author,
      revision: String(change.revision),
    }
    const labels: Record<string, string> = {}
    for (const label of by) {
      const value = label === 'key' ? keyLabel(change.key) : all[label]
      if (value != null && value !== '') labels[label] = value
    }
    return labels
  }
}
