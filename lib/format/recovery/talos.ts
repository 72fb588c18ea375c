import type { Addressed } from '../etcdctl'
import { commaList, sh } from '../shellQuote'
import { checkNewCluster, checkWorkstation } from './checks'
import { checkBackup, compareCommand, compareCopies, copyNameOf, dataOf, restorerOf, snapshotOf } from './copies'
import type { Distribution, Host, Recovery } from './distribution'
import { checkSavedBackup, idOf } from './replacement'
import { addressOf, change, copies, erases, onHost, type Step, step, timestamp, verifies, withOperator } from './step'

/** Talos has no shell, and cannot stop etcd. Its only way to empty a member erases a whole partition. */

const dataDirectory = '/var/lib/etcd'
const talosctl = (...members: readonly Addressed[]) => sh`talosctl -n ${commaList(members.map(addressOf))}`
const snapshot = (member: Addressed, file?: string) =>
  sh`${talosctl(member)} etcd snapshot ${file ?? sh`"etcd-${timestamp}.db"`}`

const reset = (member: Addressed, then: string) =>
  step(
    `Erase the EPHEMERAL partition of ${member.name}. Besides etcd's data, that deletes all of /var, including local volumes. ${then}`,
    sh`${talosctl(member)} reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL`,
    erases(onHost(member, '/var')),
  )

/** The files of a running member can be copied in an inconsistent state. The check prefers a snapshot beside them. */
function copyData(recovery: Recovery, host: Host): Step[] {
  const folder = copyNameOf(recovery, host)
  const copy = sh`mkdir -m 700 ${folder} && ${talosctl(host)} cp ${dataDirectory}/member ${folder}`
  const copied = copies(dataOf(recovery, host), withOperator(folder))
  if (!recovery.survivors.includes(host))
    return [
      step(
        `Copy what is left of the data of ${host.name}.`,
        sh`${copy} || echo 'Nothing was copied. Continue.'`,
        copied,
      ),
    ]
  const save = sh`{ ${talosctl(host)} etcd snapshot ${folder}/snapshot.db || echo 'No snapshot was saved. Continue.'; }`
  return [
    step(`Copy the data of ${host.name}.`, host.state === 'responding' ? sh`${copy} && ${save}` : copy, copied),
    step(
      `Check the copy of ${host.name}. If the check fails, rename the folder and copy the data again, because etcd may have written to it. If it keeps failing, mark the member as damaged and print the plan again.`,
      compareCommand(recovery, folder),
      verifies(withOperator(folder)),
    ),
  ]
}

export const talos: Distribution = {
  name: 'Talos',
  source: { title: 'Disaster Recovery in the Talos documentation' },
  dataDirectory,
  httpPort: 2383,
  encryption: {
    enable: () =>
      step(
        'Set the same key in the machine configuration of every control plane node. It is `cluster.secretboxEncryptionSecret`, or in newer releases a KubeEtcdEncryptionConfig document.',
      ),
  },
  // The API cannot start the etcd service.
  start: (member) => sh`${talosctl(member)} reboot --wait=false`,
  status: (members) => sh`${talosctl(...members)} etcd status`,
  snapshot,
  backUp: (source) => step(`Save a snapshot from ${source.name}.`, snapshot(source)),
  defragment: (member) => sh`${talosctl(member)} etcd defrag`,
  replace: (member, healthy) => [
    checkSavedBackup,
    step(
      `Remove ${member.name} through a healthy node.`,
      sh`${talosctl(...healthy.slice(0, 1))} etcd remove-member ${idOf(member)}`,
      change,
    ),
    reset(member, 'It then adds itself again.'),
  ],
  bumps: () => false,
  recover(recovery, source) {
    const restorer = restorerOf(recovery)
    const used = recovery.hosts.filter(({ state }) => state !== 'gone')
    return [
      checkWorkstation(recovery, source, 'talosctl'),
      ...checkBackup(recovery, source),
      ...used.flatMap((host) => copyData(recovery, host)),
      ...(source.kind === 'rebuild' ? compareCopies(recovery, source, { fileOf: copyNameOf }) : []),
      ...used.map((host) => reset(host, 'Wait until its etcd service is Preparing.')),
      step(
        `Recover on ${restorer.name}. The other nodes then join by themselves.`,
        sh`${talosctl(restorer)} bootstrap --recover-from=${snapshotOf(recovery, source)}`,
        change,
      ),
      checkNewCluster(recovery),
    ]
  },
}
