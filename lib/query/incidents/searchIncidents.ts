import type { SearchResponse } from '../../contract'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { objectName } from '../../format/explanation'
import { ifAllowed } from '../../history/common/ifAllowed'
import type { Scope } from '../../history/common/scope'
import { outlineOf } from '../../history/problems/read/problemOutline'
import { findIncidents } from '../../incidents/findIncidents'
import type { ClusterRow } from '../../store'

/** Of each kind, only this many of the newest incidents are searched, because every keystroke asks. */
const maxSearched = 200
const maxFound = 5

export async function searchIncidents(
  scope: Scope,
  cluster: ClusterRow,
  text: string,
): Promise<SearchResponse['storedIncidents']> {
  const range = { fromMs: 0, toMs: scope.nowMs }
  const [ofEtcd, records] = await Promise.all([
    ifAllowed(findIncidents(scope, cluster, range, maxSearched)),
    scope.reader.problems(cluster, range, maxSearched),
  ])
  const all = [
    ...(ofEtcd ?? []).map(({ id, title, from, to }) => ({ item: { id, title, from, to }, names: [] })),
    ...records.map((record) => {
      const { id, title, fromMs, toMs, cause } = outlineOf(record)
      const names = [...record.episodes, ...(cause ? [cause] : [])].map(objectName)
      return { item: { id, title, from: timeOf(fromMs), to: timeOrNull(toMs) }, names }
    }),
  ]
  const terms = text.toLowerCase().split(/[\s,]+/)
  const matches = (words: readonly string[]) => {
    const haystack = words.join(' ').toLowerCase()
    return terms.every((term) => haystack.includes(term))
  }
  // A revision that is typed must not match the digits of an ID.
  return all
    .filter(
      ({ item, names }) => item.id.toLowerCase() === text.toLowerCase() || matches(['incident', item.title, ...names]),
    )
    .map(({ item }) => item)
    .sort((a, b) => b.from.localeCompare(a.from))
    .slice(0, maxFound)
}
