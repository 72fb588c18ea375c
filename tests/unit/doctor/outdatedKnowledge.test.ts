import { describe, expect, it } from 'vitest'
import { newestReleases, reviewDate } from '@/lib/core/cluster/etcdReleases'
import { compareVersions } from '@/lib/core/cluster/serverVersion'
import { dayMs } from '@/lib/core/time/lengths'
import { knownBugs } from '@/lib/doctor/knownBugs'
import { runChecks } from '@/lib/doctor/runChecks'
import { checksOf } from '../../support/product/runDoctor'

const afterDays = (days: number) => Date.parse(reviewDate) + days * dayMs
const newest = newestReleases.at(-1)
const nextPatch = (version: string) => version.replace(/\d+$/, (patch) => String(Number(patch) + 1))

function resultsOf(versions: readonly string[], days: number, facts = {}) {
  const members = versions.map((version, at) => {
    return { name: `m${at}`, clientUrls: [], peerUrls: [], version, flags: [], variables: [], ...facts }
  })
  return checksOf(runChecks({ nowMs: afterDays(days), origin: 'etcd', members, problems: [], notes: [] }))
}

describe.each(['known-bugs', 'end-of-life', 'next-upgrade'])('%s', (id) => {
  it.each([
    ['passes on the last day', [newest], 90, 'passed', ''],
    ['is unknown a day later', [newest], 91, 'unknown', 'more than 90 days ago'],
    ['is unknown for a newer patch release', [nextPatch(newest)], 0, 'unknown', 'is newer than'],
    ['is unknown if one member is newer', [newest, nextPatch(newest)], 0, 'unknown', 'is newer than'],
    ['is unknown for a newer minor version', ['3.99.0'], 0, 'unknown', ''],
  ])('%s', (_, versions, days, status, text) => {
    expect(resultsOf(versions, days)[id]).toMatchObject({ status, text: expect.stringContaining(text) })
  })
})

it('does not take a patch release for known because a later minor version is', () => {
  expect(resultsOf([nextPatch(newestReleases.at(-2))], 0)['known-bugs'].status).toBe('unknown')
})

it('keeps every finding, and the checks that do not depend on releases', () => {
  expect(resultsOf(['3.4.23', nextPatch(newest)], 1_000)).toMatchObject({
    'known-bugs': { status: 'failed' },
    'end-of-life': { status: 'warning' },
  })
  expect(resultsOf([nextPatch(newest)], 1_000, { quotaBytes: 2 ** 31 }).quota.status).toBe('passed')
})

it('lists no fix that is newer than the reviewed releases', () => {
  for (const release of newestReleases) {
    const line = release.replace(/\d+$/, '')
    const fixes = knownBugs(`${line}0`).filter(({ fixedIn }) => fixedIn.startsWith(line))
    expect(fixes.filter(({ fixedIn }) => compareVersions(fixedIn, release) > 0)).toEqual([])
  }
})

it.each([
  [['3.5.36', '3.5.37'], /^On etcd 3.5.36, a power failure/],
  [['3.4.45'], /^On etcd 3.4.45, a power failure/],
  [['3.7.4', '3.6.17', '3.6.17'], /^On etcd 3.6.17 and 3.7.4, a power failure/],
  [['3.5.37', '3.6.18', '3.7.5', '3.5.33-simulated', undefined], /^Save a snapshot/],
])('precedes the defragmentation of %j with %s', (versions, text) => {
  const wasteful = {
    dbSizeBytes: 2 ** 30,
    dbSizeInUseBytes: 2 ** 20,
    isHealthy: true,
    clientUrls: ['http://etcd:2379'],
  }
  const steps = resultsOf(versions, 0, wasteful).defragmentation.fix.map(({ text }) => text)
  expect(steps[steps.findIndex((one) => one.startsWith('Defragment')) - 1]).toMatch(text)
})
