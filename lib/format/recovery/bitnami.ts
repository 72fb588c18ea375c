import { compareVersions } from '../../core/cluster/serverVersion'
import { type ContextTarget, helm, kubectl } from '../clusterCommands'
import type { Addressed } from '../etcdctl'
import { operands, requiredVariable, type Shell, sh } from '../shellQuote'
import { checkNewCluster, checkWorkstation } from './checks'
import { archiveOf, checkBackup, compareCopies, dataOf, saveOnce, sendSnapshot, snapshotOf } from './copies'
import type { Distribution, Recovery, Source } from './distribution'
import { canBump, putInPlace, restoreSteps } from './plain'
import { checkSavedBackup } from './replacement'
import { change, copies, erases, namesOf, onHost, requires, type Step, step, withOperator } from './step'

const volume = '/bitnami/etcd'
const dataDirectory = `${volume}/data`

const statefulSetOf = ({ name }: Addressed) => name.replace(/-\d+$/, '')

/** A peer URL has the form `POD.SERVICE.NAMESPACE.svc`. */
const namespaceOf = ({ peerUrls }: Addressed) =>
  /\.([a-z0-9-]+)\.svc\b/.exec(peerUrls[0] ?? '')?.[1] ?? requiredVariable('NAMESPACE')
const kubectlFor = (member: Addressed, target: ContextTarget) => sh`${kubectl(target)} -n ${namespaceOf(member)}`

/** Other charts name their Service in the same way, but their Pods do not replace their own members. */
const checkChart = (member: Addressed, target: ContextTarget) =>
  step(
    "Check that this is Bitnami's chart. If the command fails, print the plan again with `--distribution plain`.",
    sh`${kubectlFor(member, target)} get ${`statefulset/${statefulSetOf(member)}`} -o yaml | grep ${`mountPath: ${volume}`}`,
    requires('settings'),
  )

/** The image restores with etcdctl, which cannot do that since 3.6. It is not known which image has fixed this. */
const canChartRestore = ({ version }: Pick<Recovery, 'version'>) =>
  version !== null && compareVersions(version, '3.6') < 0

const copyData = (recovery: Recovery) =>
  recovery.survivors.map((host) =>
    step(
      `Copy the data of ${host.name}. If its container does not run, run the same tar in another Pod that mounts its claim.`,
      saveOnce(
        sh`${kubectlFor(host, recovery)} exec ${`pod/${host.name}`} -- tar -C ${dataDirectory} -czf - member`,
        archiveOf(recovery, host),
      ),
      copies(dataOf(recovery, host), withOperator(archiveOf(recovery, host))),
    ),
  )

function installNewRelease(recovery: Recovery, source: Source): Step[] {
  const [first] = recovery.members
  const file = snapshotOf(recovery, source)
  const values = [
    'startFromSnapshot.enabled=true',
    sh`startFromSnapshot.existingClaim=${requiredVariable('CLAIM')}`,
    `startFromSnapshot.snapshotFilename=${file}`,
  ]
  return [
    step(`Copy ${file} to a volume that every Pod can mount, and set CLAIM to the name of its claim.`),
    step(
      `Set NEW_RELEASE to a new name, and CHART and VALUES to those of the old release. The values must name images that can still be pulled. The restored database keeps its root password, so they must also name the old Secret, usually ${statefulSetOf(first)}, as \`auth.rbac.existingSecret\`. Then install the new release, and keep the claims of the old one.`,
      sh`${helm(recovery)} -n ${namespaceOf(first)} install ${requiredVariable('NEW_RELEASE')} ${requiredVariable('CHART')} -f ${requiredVariable('VALUES')} ${values.map((one) => ['--set', one])}`,
      change,
    ),
    step('Point the clients and etcdscope at the new release, and scale the old one to zero.', undefined, change),
  ]
}

function restoreIntoClaims(recovery: Recovery, source: Source): Step[] {
  const { members } = recovery
  const [first] = members
  const scale = (replicas: string | Shell) =>
    sh`${kubectlFor(first, recovery)} scale ${`statefulset/${statefulSetOf(first)}`} --replicas=${replicas}`
  return [
    step(
      "The chart's `startFromSnapshot` and `disasterRecovery` are known to fail on etcd 3.6, so these steps restore with etcdutl. Stop the members.",
      scale('0'),
      change,
    ),
    step(
      `For ${namesOf(members)}, start a Pod with the chart's image that only sleeps, and mounts that member's claim at ${volume}. Use a shell in that Pod as the member's host, and work in ${volume}.`,
    ),
    sendSnapshot(recovery, source, members),
    ...restoreSteps(recovery, source),
    putInPlace(recovery, source),
    step(
      'Delete those Pods, and make sure that `disasterRecovery.enabled` is off. Set REPLICAS to the earlier number of Pods, and start the members.',
      scale(requiredVariable('REPLICAS')),
      change,
    ),
    checkNewCluster(recovery),
  ]
}

export const bitnami: Distribution = {
  name: "Bitnami's chart",
  source: { title: "the chart's README" },
  dataDirectory,
  first: [
    step(
      'Check whether the release sets `disasterRecovery.enabled`. If it does, a Pod that starts without a quorum deletes its data and restores the last snapshot. Copy the data volumes before any Pod restarts.',
    ),
  ],
  replace: (member, _healthy, target) => [
    checkChart(member, target),
    checkSavedBackup,
    step(
      `Delete the claim and the Pod of ${member.name}. The new Pod replaces its own member.`,
      sh`${kubectlFor(member, target)} delete --wait=false ${operands(`pvc/data-${member.name}`, `pod/${member.name}`)}`,
      erases(onHost(member, volume)),
    ),
  ],
  bumps: (recovery) => !canChartRestore(recovery) && canBump(recovery),
  recover: (recovery, source) => [
    checkWorkstation(recovery, source, 'kubectl', ...(canChartRestore(recovery) ? ['helm'] : [])),
    checkChart(recovery.members[0], recovery),
    ...checkBackup(recovery, source),
    ...copyData(recovery),
    ...compareCopies(recovery, source),
    ...(canChartRestore(recovery) ? installNewRelease : restoreIntoClaims)(recovery, source),
  ],
}
