import { readdirSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { readText } from '../../support/readText'

const root = path.resolve(import.meta.dirname, '../../..')
const read = (page: string) => readText(path.join(root, page))
const sum = (numbers: number[]) => numbers.reduce((total, one) => total + one, 0)
const scale = ['Right', 'Partly right', 'Missed', 'Wrong']

const trials = readdirSync(path.join(root, 'docs/development/trials')).map((file) => {
  const text = read(`docs/development/trials/${file}`)
  const field = (name: string) => text.match(new RegExp(`^- ${name}: (.+)$`, 'm'))?.[1] ?? ''
  const counts = text.match(/^\| (\d+) \| (\d+) \| (\d+) \| (\d+) \|$/m)?.slice(1) ?? []
  return { file, text, subject: field('Subject'), version: field('Version'), grades: counts.map(Number) }
})

/** The figures in a text, in the form in which `figureOf` returns them. */
function publishedIn(text: string): string[] {
  const sentences = text.replace(/\s+/g, ' ').matchAll(/all trials of version (\d+\.\d+),[^.]*?right for (\d+ of \d+)/g)
  return [...sentences].map(([, version, figure]) => `${version}: ${figure}`)
}

function figureOf(subject: string, version: string): string {
  const grades = trials.filter((one) => one.subject === subject && one.version === version).map((one) => one.grades)
  return `${version}: ${sum(grades.map(([right = 0]) => right))} of ${sum(grades.flat())}`
}

function currentFigureOf(subject: string): string {
  const versions = trials.filter((one) => one.subject === subject).map((one) => one.version)
  const [newest = ''] = versions.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
  return figureOf(subject, newest)
}

describe.each(trials)('the record $file', ({ file, text, subject, version, grades }) => {
  it('has a known subject, a version and the grades of its row in the index', () => {
    expect(['Incidents', 'Explanations', 'Doctor', 'Recovery', 'Dashboard']).toContain(subject)
    expect(version).toMatch(/^\d+\.\d+$/)
    expect(text).toContain(`| ${scale.join(' | ')} |`)
    expect(read('docs/development/unseen-faults.md')).toContain(`(trials/${file}) | ${grades.join(' | ')} |`)
  })
})

it('the grades of single faults add up to the totals of their record', () => {
  const detailed = trials.filter(({ text }) => text.includes('| Grade |\n'))
  expect(detailed.length).toBeGreaterThan(0)
  for (const { file, text, grades } of detailed) {
    const faultRows = text.slice(text.indexOf('| Grade |\n')).split('\n')
    const counted = scale.map((grade) => faultRows.filter((row) => row.endsWith(`| ${grade} |`)).length)
    expect(counted, file).toEqual(grades)
  }
})

it.each([
  ['Incidents', 'docs/guides/incidents.md'],
  ['Explanations', 'docs/guides/explanations.md'],
])('the guide to %s leads with the newest figure, and each figure is the sum of its records', (subject, guide) => {
  const published = publishedIn(read(guide))
  expect(published[0]).toBe(currentFigureOf(subject))
  expect(published).toEqual(published.map((figure) => figureOf(subject, figure.split(':')[0] ?? '')))
})

it('the README has the same figures', () => {
  expect(publishedIn(read('README.md'))).toEqual([currentFigureOf('Incidents'), currentFigureOf('Explanations')])
})

it('the README gives the figure for unfamiliar faults beside the one for common faults', () => {
  const figures = [
    ...read('README.md')
      .replace(/\s+/g, ' ')
      .matchAll(/(\d+ of \d+) (common|unfamiliar)/g),
  ]
  expect(figures.map(([, , kind]) => kind)).toEqual(['common', 'unfamiliar'])
  for (const [, figure, kind] of figures) {
    const ofKind = trials.filter(({ text }) => text.includes(`- Faults: ${kind}\n`))
    const newest = ofKind.map(({ version }) => version).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]
    const grades = ofKind.filter(({ version }) => version === newest).map((one) => one.grades)
    expect(figure).toBe(`${sum(grades.map(([right = 0]) => right))} of ${sum(grades.flat())}`)
  }
})
