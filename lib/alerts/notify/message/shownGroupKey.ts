import { hash } from 'node:crypto'
import { wordingsIn } from '../../quotes/renderQuotes'
import { labelsInKey } from '../groupKey'
import type { Notification } from '../notification'
import { pagerKeysOf } from '../senders/incident'

/**
 * A group that an earlier release opened can have a name from a value in its key. That name is shown only as long as
 * the release's texts are (ADR 0170). A pager gets hashes of the key anyway, so its incident still ends.
 */
export async function shownGroupKey(
  { groupKey, alerts }: Notification,
  readTexts: (ids: number[]) => Promise<readonly unknown[] | null>,
): Promise<Pick<Notification, 'groupKey' | 'pagerKeys'>> {
  const { name } = labelsInKey(groupKey)
  if (!name || alerts.some(({ labels }) => labels.name === name)) return { groupKey }
  const quotes = alerts.flatMap(wordingsIn).flat()
  const ids = quotes.flatMap((part) =>
    typeof part !== 'string' && part.source.type === 'earlier' ? part.source.id : [],
  )
  if (ids.length === 0 || (await readTexts(ids))?.length === new Set(ids).size) return { groupKey }
  return { groupKey: hash('sha256', groupKey), pagerKeys: pagerKeysOf(groupKey) }
}
