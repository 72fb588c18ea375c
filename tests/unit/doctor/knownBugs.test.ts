import { describe, expect, it } from 'vitest'
import { compareVersions, hasFix } from '@/lib/core/cluster/serverVersion'
import { knownBugs } from '@/lib/doctor/knownBugs'

describe('knownBugs', () => {
  const titles = (version: string, losing: boolean) =>
    knownBugs(version)
      .filter((bug) => bug.losesData === losing)
      .map((bug) => `${bug.title.split(' ').slice(0, 4).join(' ')} → ${bug.fixedIn}`)

  const powerFailure = (fixedIn: string) => `A power failure after → ${fixedIn}`
  const transaction = 'A transaction that reads → 3.7.0'

  it.each<[string, string[]]>([
    [
      '3.4.23',
      [
        'A defragmentation that overlaps → 3.4.38',
        powerFailure('3.5.37'),
        'The revision may decrease → 3.4.32',
        'A former leader may → 3.4.31',
        transaction,
      ],
    ],
    ['3.4.38', [powerFailure('3.5.37'), transaction]],
    [
      '3.5.2',
      [
        'A member that is → 3.5.3',
        'A defragmentation that overlaps → 3.5.23',
        powerFailure('3.5.37'),
        'The revision may decrease → 3.5.14',
        'A member that crashes → 3.5.6',
        'A write transaction that → 3.5.17',
        'A cluster of one → 3.5.5',
        'A former leader may → 3.5.13',
        'With authentication, a member → 3.5.6',
        transaction,
      ],
    ],
    ['3.5.22', ['A defragmentation that overlaps → 3.5.23', powerFailure('3.5.37'), transaction]],
    ['3.5.23', [powerFailure('3.5.37'), transaction]],
    ['3.5.37', [transaction]],
    ['3.6.4', ['A defragmentation that overlaps → 3.6.5', powerFailure('3.6.18'), transaction]],
    ['3.6.5', [powerFailure('3.6.18'), transaction]],
    ['3.6.17', [powerFailure('3.6.18'), transaction]],
    ['3.6.18', [transaction]],
    ['3.7.4', [powerFailure('3.7.5')]],
    ['3.7.5', []],
    ['3.5.33-simulated', []],
  ])('lists the data loss bugs of %s, most severe first: %j', (version, expected) => {
    expect(titles(version, true)).toEqual(expected)
    const order = knownBugs(version).map((bug) => bug.losesData)
    expect(order).toEqual([...order].sort((a, b) => Number(b) - Number(a)))
  })

  it.each<[string, string[]]>([
    [
      '3.4.42',
      ['3.5.0', '3.5.26', '3.5.35', '3.5.33', '3.5.31', '3.5.36', '3.5.36', '3.4.44', '3.5.32', '3.5.33', '3.5.37'],
    ],
    [
      '3.5.25',
      [
        '3.5.26',
        '3.5.35',
        '3.5.36',
        '3.5.33',
        '3.5.31',
        '3.5.28',
        '3.5.36',
        '3.5.36',
        '3.5.28',
        '3.5.28',
        '3.5.30',
        '3.5.32',
        '3.5.33',
        '3.5.37',
      ],
    ],
    ['3.5.30', ['3.5.35', '3.5.36', '3.5.33', '3.5.31', '3.5.36', '3.5.36', '3.5.32', '3.5.33', '3.5.37']],
    [
      '3.6.4',
      [
        '3.6.15',
        '3.6.17',
        '3.6.14',
        '3.6.12',
        '3.6.9',
        '3.6.5',
        '3.6.9',
        '3.6.9',
        '3.6.11',
        '3.6.13',
        '3.6.14',
        '3.6.18',
      ],
    ],
    ['3.5.33', ['3.5.35', '3.5.36', '3.5.36', '3.5.36', '3.5.37']],
    ['3.5.37', []],
    ['3.6.13', ['3.6.15', '3.6.17', '3.6.14', '3.6.14', '3.6.18']],
    ['3.6.14', ['3.6.15', '3.6.17', '3.6.18']],
    ['3.6.18', []],
    ['3.7.0', ['3.7.2', '3.7.4', '3.7.4', '3.7.1', '3.7.1', '3.7.5']],
    ['3.7.1', ['3.7.2', '3.7.4', '3.7.4', '3.7.5']],
    ['3.7.5', []],
    ['3.8.0', []],
    ['', []],
    ['unknown', []],
  ])('lists the other bugs of %s, fixed in %j', (version, fixedIn) => {
    const others = knownBugs(version).filter((bug) => !bug.losesData)
    expect(others.map((bug) => bug.fixedIn)).toEqual(fixedIn)
  })

  it('lists the failed start after a promotion only for 3.6.0 to 3.6.3', () => {
    const has = (version: string) => knownBugs(version).some(({ title }) => title.includes('replays the promotion'))
    expect(['3.5.30', '3.6.3', '3.6.4'].map(has)).toEqual([false, true, false])
  })

  it('treats a prerelease like its release', () => {
    expect(knownBugs('3.6.0-alpha.0')).toEqual(knownBugs('3.6.0'))
  })
})

describe('versions', () => {
  it.each<[string, string, number]>([
    ['3.4.9', '3.4.10', -1],
    ['3.5.0', '3.4.99', 1],
    ['3.5.30', '3.5.30', 0],
    ['v3.5.1', '3.5.1', 0],
  ])('compares %s with %s as %i', (a, b, order) => expect(compareVersions(a, b)).toBe(order))

  it.each<[string, boolean]>([
    ['3.4.23', false],
    ['3.4.25', true],
    ['3.5.7', false],
    ['3.5.8', true],
    ['3.6.0', true],
    ['3.3.27', false],
    ['', false],
  ])('decides whether %s has the fix of 3.4.25 and 3.5.8: %s', (version, has) =>
    expect(hasFix(version, ['3.4.25', '3.5.8'])).toBe(has),
  )
})
