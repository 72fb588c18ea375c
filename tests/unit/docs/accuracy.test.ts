import path from 'node:path'
import { describe, expect, it } from 'vitest'
import { readText } from '../../support/readText'

const root = path.resolve(import.meta.dirname, '../../..')
const read = (file: string) => readText(path.join(root, file))
const page = read('docs/development/unseen-faults.md')
const usedFaults = read('tests/acceptance/used-faults.md')

/** Returns the text between a heading and the next heading of any level. */
const sectionOf = (text: string, heading: string) =>
  text.split(/^#+ /m).find((part) => part.startsWith(`${heading}\n`)) ?? ''
const faultsUnder = (heading: string) => sectionOf(usedFaults, heading).match(/^- .+$/gm) ?? []

const results = sectionOf(page, 'Latest results')
  .split('\n')
  .filter((line) => line.startsWith('|'))
  .slice(2)
  .map((line) => {
    const [feature = '', version, cases, ...grades] = line.slice(2, -2).split(' | ')
    return {
      feature,
      version,
      cases: Number(cases),
      grades: grades.map(Number),
    }
  })
const casesOf = (name: string) => results.find(({ feature }) => feature.includes(name))?.cases

describe('the latest results', () => {
  it.each(results)('of $feature name a version, and account for every case', ({ version, cases, grades }) => {
    expect(version).toMatch(/^\d+\.\d+$/)
    expect(grades).toHaveLength(4)
    expect(grades.reduce((total, one) => total + one, 0)).toBe(cases)
  })

  it('count as many problems of SREGym as the tests have', () => {
    const source = read('tests/acceptance/situations/benchmarkSituations.ts')
    const problems = source.slice(source.indexOf('const problems')).match(/^ {2}[a-z_]+:/gm) ?? []
    expect(casesOf('SREGym')).toBe(problems.length)
  })
})

describe('the list of used faults', () => {
  // A later trial must avoid these faults, so a list may only grow.
  it.each([
    ['Faults of etcd', 77],
    ['Harmless operations', 7],
    ['Workload failures', 10],
    ['Broken clusters', 9],
    ['Scenarios for doctor', 16],
    ['Situations on the dashboard', 6],
    ['Everyday situations', 14],
  ])('keeps its entries under "%s"', (heading, atLeast) => {
    expect(new Set(faultsUnder(heading)).size).toBeGreaterThanOrEqual(atLeast)
  })

  it('has every public report that the workload rules were fitted to', () => {
    const reportsIn = (text: string) => text.match(/[\w.-]+\/[\w.-]+#\d+/g) ?? []
    const fitted = reportsIn(read('tests/acceptance/lab/reportedSituations.ts'))
    expect(fitted.length).toBeGreaterThan(0)
    expect(reportsIn(sectionOf(usedFaults, 'Workload failures'))).toEqual(expect.arrayContaining(fitted))
  })
})

it.each([
  'README.md',
  'docs/guides/incidents.md',
  'docs/guides/explanations.md',
  'docs/guides/doctor.md',
  'docs/guides/recovery.md',
])('%s links to the trials, and quotes no count that the next trial would outdate', (file) => {
  const passages = read(file)
    .split(/\n\n|\n(?=- |\|)/)
    .filter((passage) => passage.includes('unseen-faults.md'))
  expect(passages).not.toEqual([])
  expect(passages.filter((passage) => /\d+\s+of\s+\d+/.test(passage))).toEqual([])
})

it('the published numbers of right causes for recorded faults are those that the replay enforces', () => {
  const achieved: Record<string, { isRight?: boolean }> = JSON.parse(read('tests/fixtures/faults/achieved.json'))
  // The recordings in subfolders have tests of their own, and are not part of the published table.
  const right = Object.keys(achieved).filter((name) => achieved[name]?.isRight && !name.includes('/'))
  const withoutLogs = right.filter((name) => name.endsWith(' without logs')).length
  const testing = read('docs/development/testing.md')
  expect(testing).toContain(`| With logs | ${right.length - withoutLogs} |`)
  expect(testing).toContain(`| Without logs | ${withoutLogs} |`)
})
