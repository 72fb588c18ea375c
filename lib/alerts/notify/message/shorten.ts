const graphemes = new Intl.Segmenter('en')
/** The space keeps the mark from becoming part of a link that precedes it. */
const mark = ' …'

/** Cuts text to a number of UTF-16 units and marks the cut. It never cuts inside a character or a link. */
export function shorten(text: string, length: number): string {
  if (text.length <= length) return text
  const room = Math.max(0, length - mark.length)
  const head = text.slice(0, room + 'https://'.length)
  const link = [...head.matchAll(/https?:\/\/\S*/gi)].find(
    (one) => one.index < room && one.index + one[0].length > room,
  )
  const end = link?.index ?? graphemes.segment(head).containing(room)?.index ?? 0
  return `${text.slice(0, end).trimEnd()}${mark}`.trimStart()
}
