import markdownIt from 'markdown-it'
import { expect, it } from 'vitest'
import { createRandom } from '@/lib/demo/random'
import { link, md, withLineBreaks } from '@/lib/format/markdown'

const parser = markdownIt({ html: true, linkify: true })
const pieces = [
  ...'*_`~[]()<>!#|\\&@:.-+=$/"\'aé名1 \n\t',
  ...['```', '**', '<b>', '&amp;', '](x)', 'https://a.example', 'www.example.com', 'a@b.example', '\n\n# ', '\n- '],
]

it('keeps any recorded text as text, as a Markdown parser reads it', () => {
  const random = createRandom(156)
  for (let round = 0; round < 5_000; round++) {
    const text = Array.from({ length: random.integer(1, 8) }, () => random.pick(pieces)).join('')
    const blocks = parser.parse(md`- In ${text} and ${text}.\n`.text, {})
    const inline = blocks.flatMap(({ children }) => children ?? [])
    expect(blocks, text).toHaveLength(7)
    expect(
      inline.filter(({ type }) => type !== 'text' && type !== 'code_inline'),
      text,
    ).toEqual([])
    const words = text.trim().split(/\s+/).join(' ')
    expect(inline.map(({ content }) => content).join('')).toBe(`In ${words} and ${words}.`)
  }
})

it('leaves ordinary words alone, and notifies nobody', () => {
  expect(md`${'shop/checkout: replicas 2 → 3 at 10:32:04'}`.text).toBe('shop/checkout: replicas 2 → 3 at 10:32:04')
  expect(md`${'@channel, #12 :key:'}`.text).toBe('`@channel`, `#12` `:key`:')
})

it('keeps a link whole', () => {
  expect(parser.renderInline(link('Open', 'https://a.example/c/a) b').text)).toBe(
    '<a href="https://a.example/c/a%29%20b">Open</a>',
  )
})

it('keeps the lines of a note as text within its list item', () => {
  const random = createRandom(174)
  for (let round = 0; round < 2_000; round++) {
    const middle = Array.from({ length: random.integer(0, 8) }, () => random.pick(pieces)).join('')
    const text = `first\n${middle}\nlast`
    const blocks = parser.parse(md`- A note.${withLineBreaks(text)}\n- The next\n`.text, {})
    expect(
      blocks.filter(({ content }) => content !== '').map(({ type, level, content }) => [type, level, content]),
      text,
    ).toEqual([
      ['inline', 3, 'A note.'],
      ['fence', 2, `${text.replaceAll('\t', ' ')}\n`],
      ['inline', 3, 'The next'],
    ])
  }
  expect(md`- A note.${withLineBreaks('One line\n')}`.text).toBe('- A note. One line')
})
