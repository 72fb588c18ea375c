import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import type { ClusterRow } from '../store'

/** Removes the names from other namespaces that the status document's lists of resources can contain. */
export function withinNamespaces(row: ClusterRow, namespaces: readonly string[] | null): ClusterRow {
  const document = row.snapshot?.document
  if (namespaces === null || row.snapshot === null || !isJsonObject(document)) return row
  const listOf = (value: unknown) => (Array.isArray(value) ? value.filter(isJsonObject) : [])
  const isVisible = ({ resource }: JsonObject) => {
    const [namespace = '', plural] = String(resource).split('/')
    return plural === undefined || namespaces.includes(namespace)
  }
  const [all, outdated] = [listOf(document.unreadable), listOf(document.outdatedResources)]
  if (all.length + outdated.length === 0) return row
  const unreadable = all.filter(isVisible).map(({ key: _key, webhook: _webhook, ...rest }) => rest)
  // The summary in `error` names the same resources.
  const isSummaryHidden = unreadable.length < all.length && document.state !== 'reconnecting'
  const visible = {
    ...document,
    unreadable,
    outdatedResources: outdated.filter(isVisible),
    ...(isSummaryHidden && { error: null }),
  }
  return { ...row, snapshot: { ...row.snapshot, document: visible } }
}
