import { compareVersions } from '../../core/cluster/serverVersion'
import { type ContextTarget, oc } from '../clusterCommands'
import { operands, sh } from '../shellQuote'
import { checkData, checkHosts, checkWorkstation } from './checks'
import { backupPath, checkBackup, compareCopies, copySurvivors, dataOf, restorerOf, stopEtcd } from './copies'
import type { Distribution, Recovery, Source } from './distribution'
import { removeMember } from './replacement'
import { change, copies, erases, moves, onHost, requires, type Step, step, timestamp } from './step'

const dataDirectory = '/var/lib/etcd'
/** `cluster-restore.sh` moves the data here, after it has deleted what an earlier attempt left. */
const kept = '/var/lib/etcd-backup'
const scripts = '/etc/kubernetes/static-pod-resources/etcd-certs/configmaps/etcd-scripts'
const manifest = '/etc/kubernetes/manifests/etcd-pod.yaml'
const title = 'Control plane backup and restore in the OpenShift documentation'

/** OpenShift 4.18 has Kubernetes 1.31. With an unknown version, a step checks that the scripts exist. */
const hasScripts = ({ kubernetesVersion }: Pick<Recovery, 'kubernetesVersion'>) =>
  kubernetesVersion === null || compareVersions(kubernetesVersion, '1.31') >= 0

const patch = (target: ContextTarget, json: string) => sh`${oc(target)} patch etcd cluster --type=merge -p ${json}`
const guardOff = (target: ContextTarget) =>
  step(
    'Turn the quorum guard off.',
    patch(
      target,
      '{"spec":{"unsupportedConfigOverrides":{"useUnsupportedUnsafeNonHANonProductionUnstableEtcd":true}}}',
    ),
    change,
  )
const guardOn = (target: ContextTarget) =>
  step(
    'Turn the quorum guard on again when all members run.',
    patch(target, '{"spec":{"unsupportedConfigOverrides":null}}'),
    change,
  )
const awaitOperators = (target: ContextTarget) =>
  step('Wait for the control plane.', sh`${oc(target)} adm wait-for-stable-cluster`)

/** The variables name the certificates as they are mounted in etcd's Pod. */
const hostPaths = sh`eval "$(export -p | sed -En '/ETCDCTL_(CACERT|CERT|KEY)=/s|static-pod-certs|static-pod-resources/etcd-certs|p')"`

function rebuild(recovery: Recovery): Step[] {
  return [
    step(
      'On the host of the copy that the last command named, restore the quorum.',
      sh`/usr/local/bin/quorum-restore.sh`,
      ...recovery.survivors.map((host) => erases(dataOf(recovery, host))),
    ),
    step('Delete and create again the Machine of each host that is gone, one at a time.'),
    awaitOperators(recovery),
  ]
}

function restore(recovery: Recovery): Step[] {
  const restorer = restorerOf(recovery)
  const keep = step(
    `On ${restorer.name}, keep a copy of ${kept}, because the restore deletes what is in it.`,
    sh`[ ! -e ${kept} ] || cp -a ${kept} ${kept}".old-${timestamp}"`,
    copies(onHost(restorer, kept), onHost(restorer, `${kept}.old`)),
  )
  const effects = [
    erases(onHost(restorer, kept)),
    moves(dataOf(recovery, restorer), onHost(restorer, `${kept}/member`)),
  ]
  if (!hasScripts(recovery)) {
    const text = `Before OpenShift 4.18, the restore has other steps. Follow "Restoring to a previous cluster state" in the documentation of your version, with ${restorer.name} as the recovery host.`
    return [keep, step(text, undefined, ...effects)]
  }
  return [
    keep,
    step(`On ${restorer.name}, restore the backup.`, sh`/usr/local/bin/cluster-restore.sh ${backupPath}`, ...effects),
    guardOff(recovery),
    awaitOperators(recovery),
    guardOn(recovery),
  ]
}

function checkFolder(recovery: Recovery, source: Source): Step[] {
  if (source.kind !== 'backup') return []
  const text = `On ${restorerOf(recovery).name}, put the folder that cluster-backup.sh wrote outside ${dataDirectory}, and set BACKUP to its path. Check that it has both files, because a snapshot is not enough.`
  return [step(text, sh`ls ${backupPath}/snapshot*.db ${backupPath}/static_kuberesources*.tar.gz`, requires('backup'))]
}

export const openshift: Distribution = {
  name: 'OpenShift',
  source: { title },
  dataDirectory,
  bundlesEtcd: true,
  httpPort: 2381,
  fencing: {
    resource: { group: 'config.openshift.io', plural: 'infrastructures' },
    field: 'status.controlPlaneTopology',
    value: 'DualReplica',
    check: step('On a control plane node, as root, check that Pacemaker runs etcd on both nodes.', sh`pcs status`),
  },
  encryption: {
    enable: (target) =>
      step(
        'Turn on the encryption in the APIServer resource. OpenShift then encrypts the existing Secrets too.',
        sh`${oc(target)} patch apiserver cluster --type=merge -p ${'{"spec":{"encryption":{"type":"aescbc"}}}'}`,
        change,
      ),
    rewrites: true,
  },
  automatic: {
    defragmentation:
      "OpenShift's etcd operator defragments by itself, and checks every 11 minutes. It does not on a single node, or while the ConfigMap etcd-disable-defrag exists in openshift-etcd-operator. Use the next steps only if the warning stays.",
  },
  etcdctlSetup: [
    step(
      "On one control plane node, as root, take etcdctl and its credentials from the operator's scripts. Run each etcdctl command there.",
      sh`. ${scripts}/etcd.env && . ${scripts}/etcd-common-tools && dl_etcdctl && unset ETCDCTL_ENDPOINTS && ${hostPaths}`,
      requires('programs'),
    ),
  ],
  backUp: (source) =>
    step(
      `On ${source.name}, as root, save a backup.`,
      sh`/usr/local/bin/cluster-backup.sh "/home/core/backup-${timestamp}"`,
    ),
  replace: (member, healthy, target) => [
    step(
      `On ${member.name}, stop etcd and move its data away.`,
      sh`old=${dataDirectory}".old-${timestamp}" && mkdir "$old" && mv ${manifest} "$old" && { [ ! -e ${dataDirectory}/member ] || mv ${dataDirectory}/member "$old"; }`,
      moves(onHost(member, `${dataDirectory}/member`), onHost(member, `${dataDirectory}.old/member`)),
    ),
    removeMember(member, healthy),
    guardOff(target),
    step(
      'Delete the Secrets of the member.',
      sh`${oc(target)} -n openshift-etcd delete secret ${operands(...['peer', 'serving', 'serving-metrics'].map((use) => `etcd-${use}-${member.name}`))}`,
      change,
    ),
    step(
      'Make the etcd operator deploy the members again.',
      sh`${oc(target)} patch etcd cluster --type=merge -p '{"spec":{"forceRedeploymentReason":"recovery-'"${timestamp}"'"}}'`,
      change,
    ),
    guardOn(target),
  ],
  canRebuild: hasScripts,
  bumps: hasScripts,
  recover(recovery, source) {
    const stop = hasScripts(recovery)
      ? sh`/usr/local/bin/disable-etcd.sh`
      : sh`[ ! -e ${manifest} ] || mv ${manifest} .`
    const text = `On ${restorerOf(recovery).name}, check that the scripts of OpenShift 4.18 exist. If they do not, follow the documentation of your version instead.`
    return [
      checkWorkstation(recovery, source, 'oc'),
      ...checkHosts(recovery, []),
      ...(hasScripts(recovery)
        ? [step(text, sh`ls /usr/local/bin/disable-etcd.sh /usr/local/bin/quorum-restore.sh`, requires('programs'))]
        : []),
      ...checkData(recovery),
      ...checkBackup(recovery, source, { isSaved: false }),
      ...checkFolder(recovery, source),
      ...stopEtcd(recovery, stop),
      ...copySurvivors(recovery),
      ...compareCopies(recovery, source, { isSaved: false }),
      ...(source.kind === 'rebuild' ? rebuild(recovery) : restore(recovery)),
    ]
  },
}
