import { escapeBidi } from '../core/text/escapeBidi'

/** Markdown that `md` produced. It is inserted into other Markdown as it is. */
export class Markdown {
  constructor(readonly text: string) {}
}

type Part = Markdown | string | null | false | undefined | readonly Part[]

/** Builds Markdown from a template. Every string in it stays text. A line must not begin with such a string. */
export const md = (template: TemplateStringsArray, ...parts: readonly Part[]) =>
  new Markdown(String.raw({ raw: template }, ...parts.map(markupOf)))

function markupOf(part: Part): string {
  if (!part) return ''
  if (part instanceof Markdown) return part.text
  if (typeof part !== 'string') return part.map(markupOf).join('')
  return escapeBidi(part)
    .split(/[\s\p{Cc}]+/u)
    .filter((word) => word !== '')
    .map((word) => (isPlain(word) ? word : word.replace(/^(.+?)([.,;:]?)$/su, (_, name, end) => asCode(name) + end)))
    .join(' ')
}

/** A chat also finds mentions, links and emoji, such as `@all`, `example.com` and `:key:`. */
const isPlain = (word: string) =>
  /^[\p{L}\p{N}.,:;()/%'"’“”…→×≥≤+=?-]+$/u.test(word) &&
  !/\/\/|:[\w+-]*[a-z][\w+-]*:|[\p{L}\p{N}]\.\p{L}{2}/iu.test(word)

/** Chats ignore backslash escapes, but all of them leave code alone. */
function asCode(word: string): string {
  const longest = longestBackticks(word)
  const fence = '`'.repeat(longest + 1)
  const space = longest > 0 ? ' ' : ''
  return `${fence}${space}${word}${space}${fence}`
}

const longestBackticks = (text: string) => Math.max(0, ...(text.match(/`+/g) ?? []).map(({ length }) => length))

/** Ends a list item with a text. Several lines become a code block, in which none of them can begin other markup. */
export function withLineBreaks(text: string): Markdown {
  const lines = escapeBidi(text.trim()).split(/\r\n?|\n/)
  if (lines.length === 1) return md` ${text}`
  const fence = '`'.repeat(Math.max(3, longestBackticks(text) + 1))
  return new Markdown([fence, ...lines, fence].map((line) => `\n  ${line.replace(/\p{Cc}/gu, ' ')}`).join(''))
}

/** `label` must be our own words. */
export const link = (label: string, url: string) =>
  new Markdown(
    `[${label}](${url.replace(/[\s()<>\\]/g, (one) => `%${one.charCodeAt(0).toString(16).padStart(2, '0')}`)})`,
  )
