import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { runChecks } from '@/lib/doctor/runChecks'
import { quotaStatus } from '@/lib/format/clusterStatus'
import { checksOf } from '../../support/product/runDoctor'
import { clusterOf, NOW_MS, threeMembers } from '../ui/membersFixtures'

const rank = { critical: 2, failed: 2, warning: 1, warn: 1 }
const rankOf = (level: string | undefined): number => rank[level] ?? 0

function alertRank(name: string, value: number): number {
  const { thresholds, comparison } = builtInRules.find((rule) => rule.name === name)
  const crossed = thresholds.filter((one) => (comparison === '<' ? value < one.value : value > one.value))
  return Math.max(0, ...crossed.map(({ severity }) => rankOf(severity)))
}

function doctorRank(id: string, member: object, rest = {}): number {
  const members = [{ name: 'a', clientUrls: [], peerUrls: [], ...member }]
  return rankOf(
    checksOf(runChecks({ nowMs: NOW_MS, origin: 'etcd', members, problems: [], notes: [], ...rest }))[id].status,
  )
}

it.each([
  [70, 0],
  [76, 1],
  [84, 1],
  [87, 2],
  [96, 2],
])('rates %i percent of the quota alike in the rules, in doctor and in the colours', (dbSizeBytes, expected) => {
  const cluster = clusterOf(threeMembers(), { dbSizeBytes, quotaBytes: 100 })
  expect([
    alertRank('etcdDatabaseQuotaLowSpaceOpenShift', dbSizeBytes / 100),
    doctorRank('database-size', { dbSizeBytes, quotaBytes: 100 }),
    rankOf(quotaStatus(cluster, NOW_MS).tone),
  ]).toEqual(Array(3).fill(expected))
})

it('never shows a guessed quota as critical', () => {
  const cluster = clusterOf(threeMembers(), { dbSizeBytes: 99, quotaBytes: 100, quotaGuessed: true })
  expect(quotaStatus(cluster, NOW_MS).tone).toBe('warn')
})

it.each([2, 6, 13])('is not milder than the rule for a certificate with %i days left', (days) => {
  const certificates = [{ name: 'The CA', expiryMs: NOW_MS + days * 86_400_000 }]
  expect(doctorRank('certificates', {}, { certificates })).toBeGreaterThanOrEqual(
    alertRank('etcdCertificateExpiring', days),
  )
})

it.each([0.6, 1.1])('is not milder than the rule for an fsync of %d seconds', (p99Seconds) => {
  expect(doctorRank('disks', { fsync: { p99Seconds } })).toBeGreaterThanOrEqual(
    alertRank('etcdHighFsyncDurations', p99Seconds),
  )
})
