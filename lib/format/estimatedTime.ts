/** Marks a time that was not observed, in the same way on pages and in the terminal. */

export const estimatedMark = '≈'

export const estimatedTimeMeaning =
  'Estimated time. etcd stores no timestamps, and this change was not observed live. Its real time can be far from this one.'
