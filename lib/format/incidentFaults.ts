import type { IncidentFault } from '../contract'
import { removalText } from './endReasons'
import { formatDuration, formatSpan } from './units'

/** Describes the faults of an incident, each with its own state and duration. */

interface Subject {
  readonly kind: string
  readonly members: readonly string[]
}

/** Identifies what a cause has broken. The ID stays the same if a member's failure gets another explanation. */
export function faultIdsOf({ kind, members }: Subject): string[] {
  const isClusterWide = kind === 'quota-exceeded' || kind === 'quorum-lost' || members.length === 0
  return isClusterWide ? [kind] : members.map((name) => `member ${name}`)
}

export const lastingFaults = (faults: readonly IncidentFault[] = []) => faults.filter(({ to }) => to === null)

interface Phrases {
  readonly present: string
  readonly still: string
  readonly past: string
  readonly over: string
}

function phrasesOf({ kind, members: [name], title }: IncidentFault): Phrases {
  switch (kind) {
    case 'down':
      return {
        present: `${name} is down`,
        still: `${name} is still down`,
        past: `${name} was down`,
        over: `${name} is back`,
      }
    case 'no-leader':
      return {
        present: `${name} has no leader`,
        still: `${name} still has no leader`,
        past: `${name} had no leader`,
        over: `${name} has a leader again`,
      }
    case 'nospace':
      return {
        present: 'The NOSPACE alarm rejects writes',
        still: 'The NOSPACE alarm still rejects writes',
        past: 'The NOSPACE alarm rejected writes',
        over: 'Writes work again',
      }
    case 'quorum':
      return {
        present: 'The quorum is lost',
        still: 'The quorum is still lost',
        past: 'The quorum was lost',
        over: 'The quorum is back',
      }
    case 'other':
      return { present: title, still: `Not over: ${title}`, past: title, over: `No longer seen: ${title}` }
  }
}

export const faultText = (fault: IncidentFault) => phrasesOf(fault)[fault.to === null ? 'present' : 'past']

/** Returns "for 5 min" while a fault lasts, and otherwise how long it lasted. */
export function faultDuration({ from, to, isEndUnseen, isRemoved }: IncidentFault, nowMs: number): string {
  if (to === null) return `for ${formatSpan(Math.max(0, nowMs - Date.parse(from)))}`
  // As in the impact and the evidence, which give the same length.
  const length = formatDuration(Math.max(0, Date.parse(to) - Date.parse(from)))
  if (isRemoved) return `${length}, until its removal`
  return isEndUnseen ? `at least ${length}, its end was not seen` : `lasted ${length}`
}

/** Returns the start of a fault, and its end if it has one. */
export function faultTimeline(fault: IncidentFault): { at: string; text: string }[] {
  const { present, past, over } = phrasesOf(fault)
  const end = fault.isRemoved ? removalText(fault.members) : fault.isEndUnseen ? `No longer observed: ${past}` : over
  return [{ at: fault.from, text: present }, ...(fault.to === null ? [] : [{ at: fault.to, text: end }])]
}

export const faultLine = (fault: IncidentFault, nowMs: number) => `${faultText(fault)} (${faultDuration(fault, nowMs)})`

/** Says what is over and what remains, as in "The quorum is back. m0 is still down." */
export function progressText(
  faults: readonly IncidentFault[],
  news: { readonly ended: readonly string[]; readonly begun: readonly string[] },
) {
  const lasting = lastingFaults(faults)
  const overText = (fault: IncidentFault) => {
    if (fault.isRemoved) return removalText(fault.members)
    if (fault.isEndUnseen) return `No longer observed: ${phrasesOf(fault).past}`
    const hasNoQuorum = lasting.some(({ kind }) => kind === 'quorum')
    return fault.kind === 'nospace' && hasNoQuorum ? 'The NOSPACE alarm is cleared' : phrasesOf(fault).over
  }
  const ended = faults.filter(({ id, to }) => to !== null && [...news.ended, ...news.begun].includes(id))
  // The titles of several findings read as rivals. The message then has the first cause, and lists the others.
  if ([...ended, ...lasting].every(({ kind }) => kind === 'other')) return undefined
  const over = ended.map(overText)
  // A detector's title can fill a whole line.
  const shortOver = ended.filter(({ kind }) => kind !== 'other').map(overText)
  const left = [
    ...lasting.filter(({ id }) => news.begun.includes(id)).map(faultText),
    ...lasting.filter(({ id }) => !news.begun.includes(id)).map((fault) => phrasesOf(fault).still),
  ]
  // The short form names what is left too, or it would read as an all-clear.
  return {
    ended,
    full: `${[...over, ...left].join('. ')}.`,
    short: `${[...shortOver.slice(0, 1), ...left.slice(0, 1)].join('. ')}.`,
  }
}
