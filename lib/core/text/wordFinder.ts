/**
 * Finds many short ASCII words in bytes at once, in any case (Aho-Corasick). It reads every recorded value, and takes
 * one lookup per byte, where a regular expression would try each word.
 */

/** The function returns the offset of the last byte of each occurrence, in order. */
export function wordFinder(words: readonly string[]): (bytes: Uint8Array) => number[] {
  const lowered = words.map((word) => word.toLowerCase())
  const endsWord = (text: string) => lowered.some((word) => text.endsWith(word))
  // A state is the longest beginning of a word that the bytes so far end with. Those that end a word come last.
  const beginnings = new Set(lowered.flatMap((word) => Array.from(word, (_, at) => word.slice(0, at + 1))))
  const states = ['', ...beginnings].sort((a, b) => Number(endsWord(a)) - Number(endsWord(b)))
  const letters = ['', ...new Set(lowered.join(''))]
  const rows = new Map(states.map((state, at) => [state, at * letters.length]))
  const rowOf = (text: string): number => rows.get(text) ?? rowOf(text.slice(1))
  const next = Uint16Array.from(
    states.flatMap((state) => letters.map((letter) => (letter ? rowOf(state + letter) : 0))),
  )
  const columns = Uint8Array.from({ length: 256 }, (_, byte) =>
    Math.max(0, letters.indexOf(String.fromCharCode(byte).toLowerCase())),
  )
  const firstMatch = states.findIndex(endsWord) * letters.length

  return (bytes) => offsetsIn(bytes, bytes.length, next, columns, firstMatch)
}

/** Once this is inlined, V8 would call a builtin for `bytes.length` at every byte, which takes ten times as long. */
function offsetsIn(bytes: Uint8Array, length: number, next: Uint16Array, columns: Uint8Array, firstMatch: number) {
  const offsets: number[] = []
  for (let at = 0, row = 0; at < length; at++) {
    row = next[row + (columns[bytes[at] as number] as number)] as number
    if (row >= firstMatch) offsets.push(at)
  }
  return offsets
}
