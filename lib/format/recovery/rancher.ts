import { kubectl } from '../clusterCommands'
import { operands, sh } from '../shellQuote'
import { checkData, checkHosts, checkNewCluster, checkWorkstation } from './checks'
import {
  checkBackup,
  compareCopies,
  copySurvivors,
  replayLogs,
  restorerOf,
  sendSnapshot,
  snapshotOf,
  stopEtcd,
} from './copies'
import type { Distribution } from './distribution'
import { change, copies, erases, moves, type Named, namesOf, onHost, requires, step, timestamp } from './step'

/** k3s and RKE2 share their code for etcd. A rebuild restores the newest copy, so it can run on any server. */

/** They append a random suffix to the name of the Node. */
const nodeOf = ({ name }: Named) => name.replace(/-[0-9a-f]{8}$/, '')

export function rancher(program: 'k3s' | 'rke2', name: string, service: string): Distribution {
  const server = `/var/lib/rancher/${program}/server`
  const database = `${server}/db`
  const dataDirectory = `${database}/etcd`
  const setAside = sh`{ [ ! -e ${database} ] || mv ${database} ${database}".old-${timestamp}"; }`
  const movesAside = (member: Named) => moves(onHost(member, database), onHost(member, `${database}.old`))
  // RKE2's static Pods keep running after its service has stopped.
  const stop = program === 'rke2' ? sh`rke2-killall.sh` : sh`systemctl stop ${service}`
  const join = sh`systemctl start ${service}`
  const requireServer = (members: readonly Named[], target: string) =>
    step(
      `On ${namesOf(members)}, make sure that the setting \`server\` leads to ${target}. Without it, a server that has no data founds another cluster.`,
      undefined,
      requires('settings'),
    )
  return {
    name,
    source: { title: `Backup and Restore in the ${name} documentation` },
    dataDirectory,
    bundlesEtcd: true,
    httpPort: 2382,
    encryption: {
      enable: () =>
        step(
          `On a server, read the state of the encryption. Then turn it on as "Secrets Encryption" in the ${name} documentation describes for your release.`,
          sh`${program} secrets-encrypt status`,
        ),
    },
    automatic: {
      backup: `${name} saves snapshots on a schedule by default. Check its settings \`etcd-disable-snapshots\` and \`etcd-snapshot-schedule-cron\`.`,
    },
    etcdctlSetup: [
      step(
        `On one server, install etcdctl from a release of etcd, because ${name} does not have it. Set its credentials, and run each etcdctl command there.`,
        sh`export ETCDCTL_CACERT=${server}/tls/etcd/server-ca.crt ETCDCTL_CERT=${server}/tls/etcd/client.crt ETCDCTL_KEY=${server}/tls/etcd/client.key && etcdctl version`,
        requires('programs'),
      ),
    ],
    start: () => sh`systemctl start --no-block ${service}`,
    stop,
    backUp: (source) =>
      step(`On ${source.name}, save a snapshot. Keep the server token with it.`, sh`${program} etcd-snapshot save`),
    replace: (member, _healthy, target) => [
      requireServer([member], 'another server that runs'),
      step(
        `On ${member.name}, stop ${name} and move its database away.`,
        sh`${stop} && ${setAside}`,
        movesAside(member),
      ),
      step(
        `Delete the Node. ${name} then removes its member.`,
        sh`${kubectl(target)} delete node ${operands(nodeOf(member))}`,
        change,
      ),
      step(`On ${member.name}, start the service.`, join, change),
    ],
    bumps: () => false,
    replaysLogs: true,
    recover(recovery, source) {
      const restorer = restorerOf(recovery)
      const others = recovery.members.filter((one) => one !== restorer)
      return [
        checkWorkstation(recovery, source),
        ...checkHosts(recovery, program === 'rke2' ? [program, 'rke2-killall.sh'] : [program]),
        ...checkData(recovery),
        ...checkBackup(recovery, source),
        step(
          `On ${restorer.name}, read the unit of the service. The restore does not see its flags and variables, so add those such as --node-name to that command. A new host also needs the original --token.`,
          sh`systemctl cat ${service}`,
          requires('settings'),
        ),
        ...(others.length > 0 ? [requireServer(others, restorer.name)] : []),
        ...(source.kind === 'rebuild' ? replayLogs(recovery) : []),
        ...stopEtcd(recovery),
        ...copySurvivors(recovery),
        ...compareCopies(recovery, source),
        sendSnapshot(recovery, source, [restorer]),
        step(
          `On ${restorer.name}, restore the snapshot. The flags override the settings \`server\` and \`etcd-s3\`, with which the restore fails.`,
          sh`{ [ ! -e ${dataDirectory} ] || cp -a ${dataDirectory} ${dataDirectory}".old-${timestamp}"; } && ${program} server --cluster-reset --cluster-reset-restore-path="$PWD"/${snapshotOf(recovery, source)} --server= --etcd-s3=false`,
          copies(onHost(restorer, dataDirectory), onHost(restorer, `${dataDirectory}.old`)),
          erases(onHost(restorer, dataDirectory)),
        ),
        step(`On ${restorer.name}, start the service without the reset flags.`, join, change),
        ...others.map((one) =>
          step(
            `On ${one.name}, move the database away and start the service.`,
            sh`${setAside} && ${join}`,
            movesAside(one),
          ),
        ),
        checkNewCluster(recovery),
      ]
    },
  }
}
