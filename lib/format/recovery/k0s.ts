import { anyOf } from '../etcdctl'
import { sh } from '../shellQuote'
import { checkData, checkHosts, checkNewCluster, checkWorkstation } from './checks'
import { backupPath, checkBackup, compareCopies, copySurvivors, restorerOf, stopEtcd } from './copies'
import type { Distribution } from './distribution'
import { checkSavedBackup } from './replacement'
import {
  addressOf,
  change,
  copies,
  erases,
  type Named,
  namesOf,
  onHost,
  requires,
  step,
  timestamp,
  withOperator,
} from './step'

const home = '/var/lib/k0s'
const archive = 'k0s-backup.tar.gz'
const restoredConfig = '/etc/k0s/k0s-restored.yaml'

/** `k0s stop` fails if the service is already stopped. */
const stop = sh`! k0s status || k0s stop`

const reset = (members: readonly Named[]) =>
  step(
    `On ${namesOf(members)}, keep a copy of the data of k0s and reset it. Then reboot, and return to the same directory.`,
    sh`{ [ ! -e ${home} ] || cp -ax ${home} ${home}".old-${timestamp}"; } && k0s reset`,
    ...members.flatMap((one) => [copies(onHost(one, home), onHost(one, `${home}.old`)), erases(onHost(one, home))]),
  )

const join = (members: readonly Named[], running: readonly Named[]) =>
  step(
    `On ${anyOf(running)}, create a token. Join ${namesOf(members)} with it.`,
    sh`k0s token create --role=controller`,
    change,
  )

export const k0s: Distribution = {
  name: 'k0s',
  source: { title: 'Backup/Restore in the k0s documentation' },
  dataDirectory: `${home}/etcd`,
  bundlesEtcd: true,
  hasLocalClients: true,
  encryption: {
    enable: () =>
      step(
        'On every controller, set `encryption-provider-config` under `spec.api.extraArgs` in the configuration of k0s.',
      ),
  },
  etcdctlSetup: [
    step(
      'On every controller, install etcdctl from a release of etcd, because k0s does not have it. Set its credentials.',
      sh`export ETCDCTL_CACERT=${home}/pki/etcd/ca.crt ETCDCTL_CERT=${home}/pki/apiserver-etcd-client.crt ETCDCTL_KEY=${home}/pki/apiserver-etcd-client.key && etcdctl version`,
      requires('programs'),
    ),
  ],
  start: () => sh`k0s start`,
  stop,
  backUp: (source) => step(`On ${source.name}, save a backup.`, sh`k0s backup --save-path=.`),
  replace: (member, healthy) => [
    checkSavedBackup,
    step(
      `On ${anyOf(healthy)}, remove ${member.name}.`,
      sh`k0s etcd leave --peer-address=${addressOf(member)}`,
      change,
    ),
    step(`On ${member.name}, stop k0s.`, stop, change),
    reset([member]),
    join([member], healthy),
  ],
  canRebuild: () => false,
  bumps: () => false,
  recover(recovery, source) {
    const restorer = restorerOf(recovery)
    const others = recovery.members.filter((one) => one !== restorer)
    return [
      checkWorkstation(recovery, source),
      ...checkHosts(recovery, ['k0s']),
      ...checkData(recovery),
      ...checkBackup(recovery, source, { isSaved: false }),
      step(
        'Check that the backup is an archive of `k0s backup`. k0s cannot restore a plain snapshot.',
        sh`tar -tzf ${backupPath} | grep etcd-snapshot.db && tar -tzf ${backupPath} | grep k0s.yaml`,
        requires('backup'),
      ),
      step(
        `Copy the backup to the working directory on ${restorer.name}, as ${archive}.`,
        undefined,
        copies(withOperator('BACKUP'), onHost(restorer, archive)),
      ),
      ...stopEtcd(recovery),
      ...copySurvivors(recovery),
      ...compareCopies(recovery, source),
      reset(recovery.members),
      step(
        `On ${restorer.name}, restore the archive.`,
        sh`mkdir -p /etc/k0s && k0s restore --config-out=${restoredConfig} ${archive}`,
        change,
      ),
      step(
        `On ${restorer.name}, install the controller with the restored configuration, and start it. Add the flags that it had before, such as --enable-worker.`,
        sh`k0s install controller --config=${restoredConfig} && k0s start`,
        change,
      ),
      ...(others.length > 0 ? [join(others, [restorer])] : []),
      checkNewCluster(recovery),
    ]
  },
}
