/** Marks a time that was not observed, in the same way on pages and in the terminal. */

export const estimatedMark = '≈'

export const estimatedTimeMeaning =
  'Estimated time. etcd stores no timestamps, and this change was not observed live. Its real time can be far from this one.'

/** An estimated time is a lower bound. What a resync has found, however, existed as soon as the state is recorded. */
export const mayBeLater = (
  change: { readonly atSource: string; readonly origin: string } | null | undefined,
): boolean => change?.atSource === 'bound' && change.origin === 'watch'

/** For the state at a time whose last change was not observed. */
export const estimatedPointNote =
  'This may be a later state, because the last changes before this time have only estimated times.'

export const estimatedComparisonNote =
  'Differences can be missing or lie outside this range, because changes near its start or end have only estimated times.'
