/** Why an alert ended although its problem was not seen to end. The alert has the reason in its annotation `end_reason`. */
const explanations = {
  'not-recorded': 'the cluster is no longer recorded',
  'rule-removed': 'its rule was removed or switched off',
  'rule-changed': 'its rule was edited',
  'no-source': 'the cluster has no source for its metrics',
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

/** Returns undefined if the problem was seen to end. */
export const endExplanationOf = ({ annotations }: Annotated): string | undefined =>
  Object.entries(explanations).find(([reason]) => reason === annotations.end_reason)?.[1]
