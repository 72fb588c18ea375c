import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import type { ClusterRow } from '../store'

const hiddenError = 'The cause is hidden, because it names another namespace. Ask an administrator.'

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
  // A cluster with a scope is read namespace by namespace, so the error of a connection can name one.
  const readFrom = [
    ...row.epochs.flatMap(({ scope }) => scope?.namespaces ?? []),
    ...all.flatMap(({ resource }) => String(resource).split('/').slice(0, -1)),
  ]
  const namesOther = readFrom.some((name) => !namespaces.includes(name) && String(document.error ?? '').includes(name))
  const backfill = isJsonObject(document.backfill) ? document.backfill : null
  if (all.length + outdated.length === 0 && !namesOther && backfill === null && !document.corrections) return row
  const unreadable = all.filter(isVisible).map(({ key: _key, webhook: _webhook, ...rest }) => rest)
  // The summary in `error` names the same resources.
  const isSummaryHidden = unreadable.length < all.length && document.state !== 'reconnecting'
  const visible = {
    ...document,
    unreadable,
    // Marked prefixes are outside all namespaces.
    ...(isJsonObject(document.corrections) && { corrections: { ...document.corrections, notConfiguration: [] } }),
    outdatedResources: outdated.filter(isVisible),
    // The progress counts the keys of all namespaces.
    ...(backfill && { backfill: { ...backfill, keys: null } }),
    ...(namesOther && { error: hiddenError }),
    ...(isSummaryHidden && { error: null }),
  }
  return { ...row, snapshot: { ...row.snapshot, document: visible } }
}
