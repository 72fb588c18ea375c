import type { Change } from '../contract'
import { formatUtc } from './units'

/** Marks a time that was not observed, in the same way on pages and in the terminal. */

export const estimatedMark = '≈'

export const estimatedTimeMeaning =
  'Estimated time. etcd stores no timestamps, and this change was not observed live. Its real time can be far from this one.'

export const uncertainKeyMeaning = 'It changed around this time, while etcdscope was not watching.'

/** Explains the estimated time of a change, with the interval if the change has one. */
export function estimatedTimeText({ writtenBetween }: Pick<Change, 'writtenBetween'>): string {
  if (writtenBetween === undefined) return estimatedTimeMeaning
  const [from, to] = [writtenBetween.from, writtenBetween.to].map((time) => formatUtc(Date.parse(time)))
  return `This change was not observed. It was made between ${from} and ${to}.`
}
