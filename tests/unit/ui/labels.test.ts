import { expect, it } from 'vitest'
import { backtestSeries } from '@/app/_screens/alerts/rules/prepareBacktest'
import { stepAuthor } from '@/lib/format/explanation'

it('names a service account in an explanation as History does', () => {
  expect(stepAuthor({ user: 'system:serviceaccount:delivery:ci', change: null, release: null })).toBe('delivery/ci')
})

it('gives each series of a preview its own name', () => {
  const series = ['services', 'deployments', 'deployments'].map((resource, at) => ({
    labels: { resource, namespace: 'shop', name: 'web', revision: `${at}` },
    points: [],
  }))
  expect(backtestSeries({ series }, false).map(({ name }) => name)).toEqual([
    'Service shop web',
    'Deployment shop web, revision 1',
    'Deployment shop web, revision 2',
  ])
})
