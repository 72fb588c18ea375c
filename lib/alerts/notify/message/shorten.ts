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

/** Like `shorten`, but ends with a whole sentence, unless that would lose over half of the room. */
export function shortenProse(text: string, length: number): string {
  if (text.length <= length) return text
  const end = text.lastIndexOf('. ', length - mark.length - 1) + 1
  return end > length / 2 ? `${text.slice(0, end)}${mark}` : shorten(text, length)
}

/** A name keeps this many characters, so that it can still be recognized. */
const minNameLength = 15

/** Shortens the longest words in their middle, because the end of a title often says what is wrong. */
export function shortenNames(text: string, length: number): string {
  if (text.length <= length) return text
  const cutTo = (limit: number) =>
    text.replace(/(?<!\S)[\w./-]+(?=[,:]?(\s|$))/g, (name) =>
      name.length <= limit
        ? name
        : `${name.slice(0, Math.ceil((limit * 2) / 3))}…${name.slice(1 - Math.floor(limit / 3))}`,
    )
  let limit = length
  while (limit > minNameLength && cutTo(limit).length > length) limit--
  return cutTo(limit).length <= length ? cutTo(limit) : shorten(cutTo(limit), length)
}
