import { withoutPlaceholders } from '../../core/text/placeholderText'
import { isMixedToken, mayBeCredential } from './credentials'
import { looksLikeToken } from './detect/tokenFormats'
import { knownPartsOf } from './knownErrors'

/**
 * - `name`: the name of a field, an entry, a flag or a list element. `context` is the name of its map or list.
 * - `image`: the value of a field that should have an image reference.
 * - `grant`: a phrase about a role or a binding. The name of a user can have the form of a URL or of a login.
 * - `error`: the free text of a controller, a container or a webhook.
 * - `words`: a field manager or a reason, or etcdscope's own words around such names. `context` is the name of the
 *   object that the words are about, which is kept whatever it looks like.
 * - `summary`: the summary of a change with its values, for a channel that quotes them.
 * - `symptom`: such words, and after the first colon an error.
 */
export type RecordedKind = 'name' | 'image' | 'grant' | 'error' | 'words' | 'summary' | 'symptom'

/** Returns the part of a recorded text that a notification may contain. All such text passes through here (ADR 0092). */
export function forMessage(kind: RecordedKind, recorded: string, context = ''): string {
  const text = withoutPlaceholders(recorded)
  switch (kind) {
    case 'name':
      return isHarmlessName(text) && !credentialMap.test(context) ? text : hidden
    case 'image':
      return isImage(text) ? text : hidden
    case 'grant':
      return withoutUuids(text).replace(/[\w-]+/g, (word) => (hasToken(word) ? hidden : word))
    case 'error':
      return withoutTokens(knownPartsOf(text), context)
    case 'words':
      return withoutTokens(text, context)
    case 'summary':
      return text.replace(quotedValue, (word) => (isMixedToken(word) || /^[\da-f]{32}$/i.test(word) ? hidden : word))
    case 'symptom': {
      const [words = '', error] = text.split(/: (.*)/s)
      return withoutTokens(words, context) + (error === undefined ? '' : `: ${forMessage('error', error, context)}`)
    }
  }
}

export const hidden = '…'
/** A long word on either side of an arrow, also after the name of a file's setting. */
const quotedValue = /[\w+/-]{24,}={0,2}(?=["']? →)|(?<=→ (?:[\w.-]+ ?[:=] ?)?["']?)[\w+/-]{24,}={0,2}/g

/** In a custom resource, a field named `image` can also be a download URL with a token. */
const imageReference = /^(?!.*:\/\/)[\w.:/+-]+(@sha\d+:[\da-f]+)?$/
/** A tag or a digest is often a long hexadecimal number, or a UUID. Any other token is not part of an image. */
const isImage = (text: string) =>
  imageReference.test(text) &&
  !text.split(/[:/@]/).some((part) => looksLikeToken(part.replace(/\b[\da-f]{7,}\b/g, '0')))
const credentialMap = /(keys|tokens|secrets|passwords|credentials)$/i
const uuid = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/i
export const withoutUuids = (text: string): string => text.replace(new RegExp(uuid, 'gi'), hidden)
/** This also finds short tokens, and the parts of one that has dots. */
const looksRandom = (name: string) => /[a-z\d]{16}/i.test(name) && /(\d+[a-z]+){2}/i.test(name)

const hasToken = (word: string) => word.split(/[^\w-]+/).some(looksLikeToken) || word.split(/[\W_]+/).some(looksRandom)

/** Matches ten or more mixed capitals, small letters and digits that form no words. */
function isShortToken(word: string): boolean {
  if (word.length < 10 || ![/[A-Z]/, /[a-z]/, /\d/].every((kind) => kind.test(word))) return false
  const pieces = word.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []
  return word.length < 1.8 * pieces.length && !/[a-z]{4}/.test(word)
}

const isHarmlessName = (name: string) =>
  !mayBeCredential(name) &&
  !uuid.test(name) &&
  !looksRandom(name) &&
  !hasToken(name) &&
  !name.split(/[\W_]+/).some(isShortToken)

/** The names of objects often have a UUID, and the tags of images a commit, so this hides less than for a name. */
function withoutTokens(text: string, objectName: string): string {
  return text.replace(/[^\s"'(),;]+/g, (word) => {
    if (word.includes('://') || /:[^/]*@(?!sha\d+:)/.test(word)) return hidden
    if (/:\w/.test(word) && isImage(word)) return word
    const isShown = (part: string) => part === objectName || (!mayBeCredential(part) && !hasToken(part))
    return word.replace(/[^/]*[^/.:]/g, (part) => (isShown(part) ? part : hidden))
  })
}
