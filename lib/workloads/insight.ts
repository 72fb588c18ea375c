import { shortenError } from '../core/text/shortenError'
import type { StoredInsight } from '../store'
import type { Entry } from './model'

/** Builds one insight about some objects. */

const maxKeyIds = 10
const maxDetailLength = 140

export function sorted(entries: Iterable<Entry>): Entry[] {
  return [...entries].sort((a, b) => a.keyId - b.keyId)
}

export function insight(
  kind: StoredInsight['kind'],
  detail: string,
  about: readonly Entry[],
  fromMs: number | null = null,
): StoredInsight {
  return {
    kind,
    fromMs,
    untilMs: null,
    count: about.length,
    detail: shortenError(detail, maxDetailLength),
    keyIds: about.slice(0, maxKeyIds).map(({ keyId }) => keyId),
  }
}
