/** Tells generated text from the words and numbers that people write. */

const uuid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i
const piecesOf = (text: string): string[] => text.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []

/** Whether a text is evidently generated. It is strict, because it needs no name to raise the suspicion. */
export function looksRandom(text: string): boolean {
  if (uuid.test(text) || /^(?=.*\d)(?=.*[a-z])[a-z\d]{32,}$/i.test(text)) return true
  // The generated parts of Kubernetes names, and those of a UUID, are shorter.
  const pieces = piecesOf(text.match(/[a-z\d]{13,}/gi)?.join('-') ?? '')
  // A name consists of a few long words. Random text changes between capitals, small letters and digits much more often.
  return pieces.length >= 7 && pieces.join('').length < 3.5 * pieces.length
}

/** The numbers in the names of algorithms and formats, such as `sha256`. */
const technicalNumber = /^(?:\d|16|32|64|128|192|224|256|384|509|512|25519|1024|2048|4096)$/
const maxAbbreviation = 5
/** Kubernetes generates these parts from an alphabet without vowels. */
const podSuffix = /(?<=[a-z])-[b-df-hj-np-tv-xz24-9]{6,10}-[b-df-hj-np-tv-xz24-9]{5}\b/

function isWord(text: string): boolean {
  if (/^\d{1,13}$|^v\d(?:alpha|beta)\d$/.test(text)) return true
  const pieces = piecesOf(text)
  const letters = pieces.filter((piece) => !/^\d/.test(piece))
  return (
    letters.join('').length >= 3 * letters.length &&
    letters.every((piece) => piece.length <= 24 && !/[^aeiouy]{7}/i.test(piece)) &&
    pieces.every((piece) => !/^\d/.test(piece) || technicalNumber.test(piece)) &&
    !/\d[a-z]{1,2}(?![a-z])/i.test(text)
  )
}

/** Whether a text evidently consists of words and numbers. Many texts are neither this nor {@link looksRandom}. */
export function isWords(text: string): boolean {
  const parts = text.replace(podSuffix, '').match(/[a-z\d]+/gi) ?? []
  // An abbreviation such as `k8s` says nothing, but a generated password with punctuation has little else.
  const others = parts.filter((part) => !isWord(part) && !/^[a-z]{1,2}$/i.test(part))
  return others.every(({ length }) => length <= maxAbbreviation) && others.length <= Math.ceil(parts.length / 3)
}
