import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'

const root = path.resolve(import.meta.dirname, '../../..')
const read = (page: string) => readFileSync(path.join(root, page), 'utf8')
const isMarkdown = (name: string) => name.endsWith('.md')
const manual = readdirSync(path.join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter(isMarkdown)
  .map((name) => path.join('docs', name))
const moduleReadmes = readdirSync(path.join(root, 'lib'))
  .map((name) => path.join('lib', name, 'README.md'))
  .filter((page) => existsSync(path.join(root, page)))
const pages = [...readdirSync(root).filter(isMarkdown), ...manual, ...moduleReadmes]

function localLinks(page: string) {
  return [...read(page).matchAll(/\]\((?![a-z]+:)([^)#\s]*)(?:#([^)\s]+))?[^)]*\)/g)].map(([, target, anchor]) => ({
    page,
    file: target ? path.join(path.dirname(page), target) : page,
    anchor,
  }))
}

/** The anchors that GitHub generates for a page's headings. */
function anchors(page: string): string[] {
  return [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

it('every link points to an existing file and heading', () => {
  const links = pages.flatMap(localLinks)
  const broken = links.filter(
    ({ file, anchor }) =>
      !existsSync(path.join(root, file)) || (anchor && isMarkdown(file) && !anchors(file).includes(anchor)),
  )
  expect(links.length).toBeGreaterThan(100)
  expect(broken).toEqual([])
})

it('every page of the manual is in an index that the README links to', () => {
  const indexes = ['docs/README.md', 'docs/adr/README.md']
  expect(localLinks('README.md').map(({ file }) => file)).toEqual(expect.arrayContaining(indexes))
  const linked = new Set([...indexes, ...indexes.flatMap(localLinks).map(({ file }) => file)])
  expect(manual.filter((page) => !linked.has(page))).toEqual([])
})

it('no page for users links into lib', () => {
  const forUsers = ['README.md', ...manual.filter((page) => !/^docs.(adr|development)\b/.test(page))]
  const links = forUsers.flatMap(localLinks)
  expect(links.length).toBeGreaterThan(100)
  expect(links.filter(({ file }) => file.split(path.sep)[0] === 'lib')).toEqual([])
})
