export const wordsOf = (...texts: (string | undefined)[]) => texts.join(' ').match(/\S+/g) ?? []

/** Returns as much of the evidence as fits in `room` words without cutting a sentence, or undefined. */
export function fitEvidence(text: string, room: number, isQuotation: boolean): string | undefined {
  const shorter = isQuotation ? withInnerReasons(text) : leadingSentences(text)
  return [text, ...shorter].find((candidate) => wordsOf(candidate).length <= room)
}

function leadingSentences(text: string): string[] {
  const sentences = text.split(/(?<=\.) (?=\p{L})/u)
  return sentences.map((_, index) => sentences.slice(0, index + 1).join(' ')).reverse()
}

/** A Go error wraps its reason in further ones, as in "dial: tls: expired". The innermost says the most. */
function withInnerReasons(text: string): string[] {
  const [source, ...separators] = text.matchAll(/: | \(/g)
  return separators.map((separator) => {
    const inner = text.slice(separator.index + separator[0].length)
    return `${text.slice(0, source?.index)}: … ${inner.includes('(') ? inner : inner.replace(/\)(\.?)$/, '$1')}`
  })
}
