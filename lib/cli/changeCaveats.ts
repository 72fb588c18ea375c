import type { Cluster } from '../contract'
import { mayRecordUnder, scopeText } from '../core/cluster/recordingScope'
import { parseInstant } from '../core/time/instant'
import { recordedSince } from '../format/clusterStatus'
import { formatTimestamp } from '../format/units'

interface ChangeQuestion {
  readonly prefix: string | undefined
  readonly from: string | undefined
  readonly to: string | undefined
  readonly isEmpty: boolean
}

export const unknownAuthorsNote = 'etcd does not store who wrote a key, so the authors of plain keys are unknown.'

/** Says why a list of changes may not answer the question, because an empty one looks as if nothing had changed. */
export function changeCaveats(cluster: Cluster, { prefix, from, to, isEmpty }: ChangeQuestion): string[] {
  const nowMs = Date.now()
  const { scope = null } = cluster
  const since = recordedSince(cluster)
  const beginsEarlier =
    since !== null && (from === undefined ? to !== undefined : parseInstant(from, nowMs, 'from') < Date.parse(since))
  return [
    scope !== null && !mayRecordUnder(scope, prefix ?? '') && 'This prefix is outside the recorded scope.',
    scope !== null && isEmpty && `The scope is ${scopeText(scope)}.`,
    beginsEarlier &&
      `The recording began at ${formatTimestamp(Date.parse(since), nowMs)}. Earlier changes are missing or have estimated times, so the range can select them wrongly.`,
  ].filter((caveat) => caveat !== false)
}
