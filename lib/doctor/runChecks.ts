import type { CheckResult, DoctorReport } from '../contract'
import { outdatedReason } from '../core/cluster/etcdReleases'
import { timeOf } from '../core/time/instant'
import { stepsInCluster } from '../format/clusterCommands'
import { type Check, unknown } from './check'
import { backup } from './checks/backup'
import { certificates } from './checks/certificates'
import { compaction } from './checks/compaction'
import { databaseSize } from './checks/databaseSize'
import { defragmentation } from './checks/defragmentation'
import { disks } from './checks/disks'
import { electionTimeout } from './checks/electionTimeout'
import { endOfLife } from './checks/endOfLife'
import { equalSettings } from './checks/equalSettings'
import { exposure } from './checks/exposure'
import { flowControl } from './checks/flowControl'
import { health } from './checks/health'
import { learners } from './checks/learners'
import { loopbackUrls } from './checks/loopbackUrls'
import { memberLists } from './checks/memberLists'
import { memberNames } from './checks/memberNames'
import { memberUrls } from './checks/memberUrls'
import { nextUpgrade } from './checks/nextUpgrade'
import { quota } from './checks/quota'
import { readableResources } from './checks/readableResources'
import { rejectedSettings } from './checks/rejectedSettings'
import { secrets } from './checks/secrets'
import { unfinishedUpgrade } from './checks/unfinishedUpgrade'
import { unsafeFlags } from './checks/unsafeFlags'
import { versionBugs } from './checks/versionBugs'
import { voters } from './checks/voters'
import type { Facts } from './facts'

/** Results with the same status keep this order, so the most pressing check comes first. */
export const checks: readonly Check[] = [
  health,
  rejectedSettings,
  memberLists,
  readableResources,
  unsafeFlags,
  databaseSize,
  certificates,
  voters,
  backup,
  disks,
  electionTimeout,
  compaction,
  flowControl,
  exposure,
  loopbackUrls,
  memberUrls,
  memberNames,
  equalSettings,
  learners,
  versionBugs,
  endOfLife,
  unfinishedUpgrade,
  secrets,
  defragmentation,
  quota,
  nextUpgrade,
]

const statusOrder: readonly CheckResult['status'][] = ['failed', 'warning', 'unknown', 'passed']

const lackOfMembers = {
  etcd: 'No member responded.',
  apiserver: "etcd's members are not visible through this API server. Unless a provider runs them, use --endpoints.",
  files: 'The files describe no member.',
}

/** `todayMs` differs from the time of the facts if they come from old files. */
export function runChecks(facts: Facts, todayMs = facts.nowMs): DoctorReport {
  const versions = facts.members.flatMap(({ version }) => version ?? [])
  const outdated = outdatedReason(versions, todayMs)
  const items = checks.flatMap(({ run, worksWithoutMembers, reliesOnReleases, ...check }) => {
    const canRun = facts.members.length > 0 || worksWithoutMembers === true || worksWithoutMembers?.(facts)
    const found = canRun ? run(facts) : unknown(lackOfMembers[facts.origin])
    const isUnfounded = reliesOnReleases && outdated !== null && found?.status === 'passed'
    const outcome = isUnfounded ? unknown(`${outdated} Update etcdscope, or read ${check.source}`) : found
    return outcome === null
      ? []
      : { ...check, ...outcome, fix: stepsInCluster(outcome.fix, facts.commandTarget?.cluster) }
  })
  return {
    at: timeOf(facts.nowMs),
    items: items.sort((a, b) => statusOrder.indexOf(a.status) - statusOrder.indexOf(b.status)),
    load: facts.load ?? null,
    notes: [...facts.notes],
  }
}
