import { showLine } from '@/app/_client/keyName'
import type { Change } from '@/lib/contract'
import { entriesOf, isOfNewKeys, mayContinue } from '@/lib/format/changeEntries'
import { prefixOfSeries } from '@/lib/format/keySeries'
import { plural } from '@/lib/format/units'

/** These are the API's limits for one parameter. */
const MAX_CHARACTERS = 2000
const MAX_PREFIXES = 20
const MAX_KEYS = 100

function asParam(names: readonly string[], maxCount: number): string[] {
  const items = [...new Set(names)].slice(0, maxCount).map((name) => name.replaceAll(',', '%2C'))
  while (items.join().length > MAX_CHARACTERS) items.pop()
  return items.sort()
}

/** Finds the plain keys whose noise goes on beyond the oldest of `changes`. `text` names their writes, or is null. */
export function noiseToSkip(changes: readonly Change[]) {
  const open = entriesOf(changes)
    .filter((entry) => entry.change.name === null && mayContinue(entry, changes.at(-1)))
    .sort((a, b) => b.changes.length - a.changes.length)
  const prefixes = open.filter(isOfNewKeys).flatMap((entry) => prefixOfSeries(entry.changes) || [])
  const keys = open.flatMap((entry) => (entry.kind === 'rewrites' ? entry.changes.flatMap(({ key }) => key ?? []) : []))
  const onlyUpdatesUnder = asParam(prefixes, MAX_PREFIXES)
  const notUpdatesOf = asParam(keys, MAX_KEYS)
  const named = onlyUpdatesUnder.map((prefix) => showLine(prefix.replaceAll('%2C', ','))).join(', ')
  const parts = [
    named && `creations and deletions under ${named}`,
    notUpdatesOf.length > 0 && `updates of ${plural(notUpdatesOf.length, 'rewritten key')}`,
  ]
  return { params: { onlyUpdatesUnder, notUpdatesOf }, text: parts.filter(Boolean).join(' and ') || null }
}
