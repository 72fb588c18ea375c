import { escapeRegExp } from '../../applications/keyPattern'
import { anonymousClaimant } from '../../applications/recognize'
import type { AcknowledgeableAlert } from '../../store'
import { type EarlierWording, redactedDetails } from './earlierTexts'
import type { Masker } from './masker'
import { withoutNumbers } from './quoteFinder'
import { asUnchecked, isPlainWord, longestFirst, type Quote } from './summariesToRedact'

const redactedName = '(redacted)'
const harmlessName = `${anonymousClaimant}|${escapeRegExp(redactedName)}`
const isHarmless = (name: string) => new RegExp(`^(${harmlessName})$`).test(name)
/** Stands for a space inside a name, so that the name counts as one word. */
const innerSpace = '\0'

/**
 * Returns the texts in which an alert names the leaders of an application, if the current rules redact those names.
 * An alert keeps only its last two names. An earlier text has other ones in the same places (ADR 0003).
 */
export async function leadersToRedact(
  masker: Masker,
  { quotedLeaders, labels, summary, annotations }: AcknowledgeableAlert,
  earlier: readonly EarlierWording[],
): Promise<Quote[]> {
  if (quotedLeaders === undefined || labels.root === undefined) return []
  const visibility = await masker.leaderNamesOf(labels.root)
  if (visibility === 'readable') return []

  const names = Object.values(quotedLeaders).toSorted((a, b) => b.length - a.length)
  const anyName = [...names.map(escapeRegExp), harmlessName].join('|')
  const namePattern = new RegExp(String.raw`(?<![\p{L}\p{N}])(?:${anyName})(?![\p{L}\p{N}]|[-_.][\p{L}\p{N}])`, 'gu')
  // A name that is also a label is a part of a key, which is never redacted.
  const isShown = (name: string) => isHarmless(name) || Object.values(labels).includes(name)
  const hide = (text: string) => text.replace(namePattern, (name) => (isShown(name) ? name : redactedName))
  const hasName = (word: string) => word.search(namePattern) >= 0
  const wordsOf = (text: string) =>
    text
      .replace(namePattern, (name) => name.replaceAll(' ', innerSpace))
      .split(' ')
      .map((word) => word.replaceAll(innerSpace, ' '))

  /** Returns null if `text` has another template than `current`. */
  function hideLike({ text, current }: EarlierWording): string | null {
    const words = wordsOf(text)
    const currentWords = wordsOf(current)
    if (words.length !== currentWords.length) return null
    const hidden = words.map((word, index) => {
      const currentWord = currentWords[index] ?? ''
      if (!hasName(currentWord)) return stemOf(word) === stemOf(currentWord) ? word : null
      const [shape, currentShape] = [word, currentWord].map((part) => part.replace(namePattern, redactedName))
      return shape === currentShape ? hide(word) : (currentShape ?? null)
    })
    return hidden.includes(null) ? null : hidden.join(' ')
  }

  const ownTexts = [summary, ...Object.values(annotations)].map((text) => ({ text, current: text }))
  const inTexts = [...earlier, ...ownTexts].flatMap((wording) => {
    if (wording.text === redactedDetails) return []
    const hidden = hideLike(wording)
    if (hidden !== null) return quotesOf(wording.text, hidden)
    return asUnchecked(quotesOf(wording.text, redactedDetails))
  })
  const inState = Object.entries(quotedLeaders)
    .filter(([, name]) => !isShown(name))
    .map(([field, before]) => ({ before, after: redactedName, field }))
  const quotes = [...longestFirst(inTexts), ...inState]
  return visibility === 'unchecked' ? asUnchecked(quotes) : quotes
}

/** A count changes a number, and can make a plural. */
const stemOf = (word: string) => withoutNumbers(word).replace(/s\b/, '')

const quotesOf = (before: string, after: string): Quote[] =>
  before === after ? [] : [{ before, after, isWhole: isPlainWord(before) }]
