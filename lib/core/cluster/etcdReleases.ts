import { dayMs } from '../time/lengths'
import { compareVersions, hasFix, minorVersion } from './serverVersion'
import { isSimulated } from './simulatedEtcd'

/** What is known of etcd's releases, and when that is too little to call a version sound. Every release reviews it. */

/** The date of the changelogs against which this file, the known bugs and the upgrade requirements were checked. */
export const reviewDate = '2026-12-28'

/** The newest release of each minor version on that date. */
export const newestReleases: readonly string[] = ['3.4.45', '3.5.37', '3.6.18', '3.7.5']

/** etcd publishes patch releases about once a month. */
const validDays = 90

/** Returns why the absence of a known problem says nothing about these versions, or null if it does. */
export function outdatedReason(versions: readonly string[], nowMs: number): string | null {
  const newer = versions.find(isNewerThanReview)
  if (newer !== undefined) return `etcd ${newer} is newer than the releases that this etcdscope knows.`
  return nowMs - Date.parse(reviewDate) > validDays * dayMs
    ? `This etcdscope knows etcd's releases up to ${reviewDate}, which is more than ${validDays} days ago.`
    : null
}

function isNewerThanReview(version: string): boolean {
  const newest = newestReleases.find((one) => minorVersion(one) === minorVersion(version)) ?? newestReleases.at(-1)
  return compareVersions(version, newest ?? '') > 0
}

/** A simulated member has none of etcd's code, so it has none of its bugs. */
export const isRelease = (version: string) => /^\d+\.\d+\.\d+/.test(version) && !isSimulated(version)

/** The first releases that make the file of a defragmentation durable. */
export const durableDefragmentation: readonly string[] = ['3.5.37', '3.6.18', '3.7.5']

export const losesDefragmentation = (version: string) => isRelease(version) && !hasFix(version, durableDefragmentation)
