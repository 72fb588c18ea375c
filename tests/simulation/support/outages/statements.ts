import type { ChatMessage } from './messages'
import type { Fault, Period, Schedule } from './schedule'
import { overlaps, type Subject } from './truth'

/** What a message says, which time it is about, and by when it is due. */

/** The manual's limits, in seconds. */
export const detection = 60
export const unmarkedDelay = 60
export const endedWithin = detection + 300 + 60

/** A member that fails within five minutes after another has restarted may be part of a rolling restart. */
export function namedWithin({ faults }: Schedule, { member, from }: Fault): number {
  const followsRestart = faults.some(
    (one) => ['crash', 'stop'].includes(one.kind) && one.member !== member && one.to <= from && from - one.to < 330,
  )
  return detection + 75 + (followsRestart ? 60 : 0)
}

/** The period in which a statement of this time can have been true. etcdscope sees nothing while it is stopped. */
export function knownDuring({ restarts }: Schedule, period: Period): Period {
  const restart = restarts.find((one) => overlaps(one, { from: period.from - detection, to: period.to }))
  return { from: Math.min(period.from, restart?.from ?? Infinity) - detection, to: period.to }
}

/** A message is about its time of arrival, unless it says how old it is. */
export function periodOf(truth: Schedule, { at, text }: ChatMessage): Period {
  const [, minutes] = /^Delayed: .*?(\d+) min/m.exec(text) ?? []
  if (minutes !== undefined) return knownDuring(truth, { from: at - 60 * (+minutes + 1), to: at - 60 * (+minutes - 1) })
  const mayBeDelayed = truth.receiverOutages.some((one) => overlaps(one, { from: at - unmarkedDelay, to: at }))
  return knownDuring(truth, { from: at - (mayBeDelayed ? unmarkedDelay : 0), to: at })
}

export const sentencesOf = (text: string) => text.split(/\n|(?<=[.;]) /)

export function subjectsIn(sentence: string): Subject[] {
  if (/quota exceeded|NOSPACE|Writes work/.test(sentence)) return ['quota']
  if (/quorum (lost|is)/i.test(sentence)) return ['quorum']
  if (/cannot tolerate/.test(sentence)) return ['tolerance']
  return sentence.match(/\bm\d\b/g) ?? []
}

export const saysOver = (sentence: string) =>
  !/^\[CLOSED\]|^Closed: /.test(sentence) &&
  /^\[RESOLVED\]|^Resolved: |already over|is back|works? again|leader again|is cleared/.test(sentence)
const saysBroken = (sentence: string) =>
  !saysOver(sentence) &&
  !/^\[CLOSED\]|^Closed: |This (adds to|corrects)|removed/.test(sentence) &&
  /down|crash|no leader|not respond|without a leader|cannot elect|quota exceeded|NOSPACE/.test(sentence)

/** A message also states the cluster's health and what else is wrong. That is no alert, so no end is owed for it. */
export const reportedIn = ({ text }: Pick<ChatMessage, 'text'>) =>
  namedIn({ text: text.replace(/^Still firing: .*|At \d\d:\d\d: .*/gm, '') })

export const endedIn = ({ text }: Pick<ChatMessage, 'text'>) => sentencesOf(text).filter(saysOver).flatMap(subjectsIn)
export const namedIn = ({ text }: Pick<ChatMessage, 'text'>) => sentencesOf(text).filter(saysBroken).flatMap(subjectsIn)

/** Returns the end of the first period of this length in which nothing prevents a message. */
export function deadline(truth: Schedule, from: number, length: number): number {
  const obstacles = [...truth.silences, ...truth.receiverOutages, ...truth.restarts]
  const next = obstacles.find((one) => one.to > from && one.from <= from + length)
  return next === undefined ? from + length : deadline(truth, next.to, length)
}
