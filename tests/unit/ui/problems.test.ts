import { expect, it } from 'vitest'
import { emptyListText, firstRows } from '@/app/_screens/overview/prepareProblems'

it.each([
  ['alert alert alert problem', 'alert alert problem'],
  ['problem problem alert alert problem', 'problem problem alert'],
  ['incident alert problem problem', 'incident problem problem'],
  ['incident alert alert alert', 'incident alert alert'],
  ['problem incident incident incident incident', 'incident incident incident incident'],
  ['alert alert', 'alert alert'],
])('shows of the problems "%s" first "%s"', (all, shown) => {
  expect(firstRows(all.split(' ').map((type) => ({ type }))).map(({ type }) => type)).toEqual(shown.split(' '))
})

it('reports no problems only if nothing fires and the viewer sees the whole cluster as it is now', () => {
  const clear = { alerts: undefined, isOutdated: false, isLimited: false }
  expect(emptyListText(clear)).toBe('No problems found')
  expect(emptyListText({ ...clear, alerts: '1 alert firing' })).toContain('1 alert firing')
  expect(emptyListText({ ...clear, isOutdated: true })).toMatch(/^Unknown/)
  expect(emptyListText({ ...clear, healthProblem: 'Not reachable' })).toBe('Not reachable, and no incident is listed')
  expect(emptyListText({ ...clear, isArchive: true })).toContain('not examined')
  expect(emptyListText({ ...clear, isLimited: true })).toContain('your namespaces')
})
