import { isJsonObject } from '../core/json/jsonObject'
import type { ClusterRow } from '../store'

/** Removes the names from other namespaces that the status document's list of unreadable resources can contain. */
export function withinNamespaces(row: ClusterRow, namespaces: readonly string[] | null): ClusterRow {
  const document = row.snapshot?.document
  if (namespaces === null || row.snapshot === null || !isJsonObject(document)) return row
  if (!Array.isArray(document.unreadable)) return row
  const unreadable = document.unreadable
    .filter(isJsonObject)
    .filter(({ resource }) => {
      const [namespace = '', plural] = String(resource).split('/')
      return plural === undefined || namespaces.includes(namespace)
    })
    .map(({ key: _key, webhook: _webhook, ...rest }) => rest)
  // The summary in `error` names the same resources.
  const isSummaryHidden = unreadable.length < document.unreadable.length && document.state !== 'reconnecting'
  const visible = { ...document, unreadable, ...(isSummaryHidden && { error: null }) }
  return { ...row, snapshot: { ...row.snapshot, document: visible } }
}
