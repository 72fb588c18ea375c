import { listText } from '../core/text/listText'

/** Why an alert ended although its problem was not seen to end. The alert has the reason in its annotation `end_reason`. */
const explanations = {
  'not-recorded': 'the cluster is no longer recorded',
  'rule-removed': 'its rule was removed or switched off',
  'rule-changed': 'its rule was edited',
  'no-source': 'the cluster has no source for its metrics',
  'source-changed': 'its source now has another etcd cluster',
  'subject-gone': 'its subject no longer exists',
  'data-missing': 'data that it needs no longer arrives',
  'scope-changed': 'the recorded scope has changed',
  'not-repeated': 'a run failed, and no run with the same work has succeeded',
  'end-unseen': 'its end was not seen',
} as const

export type EndReason = keyof typeof explanations

export interface Annotated {
  readonly annotations: Readonly<Record<string, string>>
}

export const removalText = (members: readonly string[]) =>
  `${listText(members)} ${members.length > 1 ? 'were' : 'was'} removed`

/** Returns undefined if the problem was seen to end. */
export function endExplanationOf({ annotations: { end_reason, removed_members } }: Annotated): string | undefined {
  if (end_reason && removed_members) return removalText(removed_members.split(', '))
  return Object.entries(explanations).find(([reason]) => reason === end_reason)?.[1]
}
