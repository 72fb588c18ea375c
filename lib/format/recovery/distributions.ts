import type { DistributionId } from '../../contract/plain'
import type { Addressed } from '../etcdctl'
import { requiredVariable, type Shell, sh } from '../shellQuote'
import { addressOf, type Step, step, timestamp } from './step'

/**
 * The supported procedures of each distribution, taken from its documentation. `fillSteps` replaces the placeholders.
 * A distribution without a procedure uses that of plain etcd, and `null` means that it supports none.
 */

export interface StepTemplate {
  readonly text: string
  readonly command?: string
  /** Repeats the step for every member, or for all except the one that the procedure is about. */
  readonly each?: 'member' | 'other'
}

export interface Distribution {
  readonly name: string
  /** The name of its own instructions, which take precedence. Absent if the tests run these steps. */
  readonly source?: string
  /** What must be done before anything else while the quorum is lost. */
  readonly first?: readonly StepTemplate[]
  readonly snapshot?: StepTemplate
  readonly start?: string
  readonly stop?: string
  readonly stopClients?: string
  readonly startClients?: string
  readonly replace?: readonly StepTemplate[]
  readonly rebuild?: readonly StepTemplate[] | null
  readonly restore?: readonly StepTemplate[]
  readonly backUp?: (source: Addressed) => Step
  readonly defragment?: (member: Addressed) => Shell
}

const manifests = '/etc/kubernetes/manifests'
const parked = '/etc/kubernetes'
const moveControlPlane = (from: string, to: string) =>
  `(cd ${from} && mv kube-apiserver.yaml kube-controller-manager.yaml kube-scheduler.yaml ${to}/)`
const removeMember = {
  text: 'Remove {name} from the cluster, unless it is already gone.',
  command: '{etcdctl} member remove {id}',
}

function rancher(program: 'k3s' | 'rke2', name: string, service: string): Distribution {
  const database = `/var/lib/rancher/${program}/server/db`
  const setAside = `mv ${database} "${database}.old-$(date +%Y%m%d-%H%M%S)"`
  const joinNote = 'It must have `--server` set to a running server, or it founds another cluster.'
  // RKE2's static Pods keep running after its service has stopped.
  const stop = program === 'rke2' ? 'rke2-killall.sh' : `systemctl stop ${service}`
  const reset = (text: string, flags: string): StepTemplate[] => [
    { text: `Stop ${name} on every server.`, command: stop },
    {
      text: 'On {node}, keep a copy of the database.',
      command: `cp -a ${database} "${database}.old-$(date +%Y%m%d-%H%M%S)"`,
    },
    { text, command: `${program} server --cluster-reset${flags}` },
    { text: 'On {node}, start the service without the reset flags.', command: `systemctl start ${service}` },
    {
      each: 'other',
      text: `On {node}, move the database away and start the service. ${joinNote}`,
      command: `${setAside} && systemctl start ${service}`,
    },
  ]
  return {
    name,
    source: `Backup and Restore in the ${name} documentation`,
    start: `systemctl start ${service}`,
    replace: [
      { text: `On {node}, stop ${name} and move its database away.`, command: `${stop} && ${setAside}` },
      { text: `Delete the Node. ${name} then removes its member.`, command: 'kubectl delete node {node}' },
      { text: `On {node}, start the service. ${joinNote}`, command: `systemctl start ${service}` },
    ],
    rebuild: reset('On {node}, reset the cluster to this one member.', ''),
    restore: reset(
      'On {node}, restore the backup. A new host also needs the original `--token`.',
      ' --cluster-reset-restore-path={backup}',
    ),
  }
}

const talosctl = (member: Addressed) =>
  sh`talosctl -n ${addressOf(member) ?? requiredVariable(`ADDRESS_OF_${member.name}`)}`
const talosReset = 'talosctl -n {host} reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL'
const talosBootstrap = (file: string): StepTemplate[] => [
  { each: 'member', text: 'Erase the data of {name}. Wait until its etcd service is Preparing.', command: talosReset },
  {
    text: 'Recover on {name}. The other nodes then join by themselves.',
    command: `talosctl -n {host} bootstrap --recover-from=${file}`,
  },
]

const redeploy = {
  text: 'Make the etcd operator deploy the members again.',
  command: `oc patch etcd cluster --type=merge -p "{\\"spec\\":{\\"forceRedeploymentReason\\":\\"recovery-$(date +%s)\\"}}"`,
}
const quorumGuard = (isOn: boolean) => ({
  text: `Turn the quorum guard ${isOn ? 'on again when all members run' : 'off'}.`,
  command: `oc patch etcd cluster --type=merge -p '{"spec":{"unsupportedConfigOverrides":${isOn ? 'null' : '{"useUnsupportedUnsafeNonHANonProductionUnstableEtcd":true}'}}}'`,
})
const awaitOperators = { text: 'Wait for the control plane.', command: 'oc adm wait-for-stable-cluster' }

const kubesprayRecovery = (flags: string): StepTemplate[] => [
  {
    text: "On {name}, copy etcd's data directory to a safe place, because the playbook deletes it.",
    command: 'cp -a /var/lib/etcd "/var/lib/etcd.old-$(date +%Y%m%d-%H%M%S)"',
  },
  {
    text: 'In the inventory, list the host of {name} first in `etcd` and `kube_control_plane`. Add the failed hosts to `broken_etcd` and `broken_kube_control_plane`.',
  },
  {
    text: 'Run the playbook. It does not bump the revision.',
    command: `ansible-playbook -b -i INVENTORY recover-control-plane.yml --limit etcd,kube_control_plane -e etcd_retries=10${flags}`,
  },
]

const bitnamiRestore: StepTemplate[] = [
  { text: 'Copy the snapshot to a volume that every Pod can mount.' },
  {
    text: 'Install a new release with empty data volumes and otherwise the same values. Keep the claims of the old one.',
    command:
      'helm install NEW_RELEASE CHART -f VALUES --set startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=CLAIM,startFromSnapshot.snapshotFilename=FILE',
  },
  { text: 'Point the clients and etcdscope at the new release, and scale the old one to zero.' },
]

export const distributions: Readonly<Record<DistributionId, Distribution>> = {
  plain: { name: 'etcd' },
  kubeadm: {
    name: 'kubeadm',
    source: 'Operating etcd clusters for Kubernetes',
    stop: `mv ${manifests}/etcd.yaml ${parked}/`,
    start: `[ -e ${manifests}/etcd.yaml ] || mv ${parked}/etcd.yaml ${manifests}/`,
    stopClients: moveControlPlane(manifests, parked),
    startClients: moveControlPlane(parked, manifests),
    replace: [
      {
        text: 'On {node}, keep a copy of the data and reset the node. Do not only empty the data directory, because the first node would then found another cluster.',
        command: 'cp -a /var/lib/etcd "/var/lib/etcd.old-$(date +%Y%m%d-%H%M%S)"; kubeadm reset',
      },
      removeMember,
      {
        text: 'On a healthy control plane node, print the join command. Then run that command on {node}.',
        command:
          'kubeadm token create --print-join-command --certificate-key "$(kubeadm init phase upload-certs --upload-certs | tail -n 1)"',
      },
    ],
  },
  kubespray: {
    name: 'Kubespray',
    source: 'Recovering the control plane in the Kubespray documentation',
    start: 'systemctl start etcd',
    replace: [
      {
        text: 'Remove the host of {name}. It must not be the first one in the inventory. If it is down, add `-e reset_nodes=false -e allow_ungraceful_removal=true`.',
        command: 'ansible-playbook -b -i INVENTORY remove-node.yml -e node=HOST',
      },
      {
        text: 'Add it again.',
        command:
          'ansible-playbook -b -i INVENTORY cluster.yml --limit etcd,kube_control_plane -e ignore_assert_errors=yes',
      },
    ],
    rebuild: kubesprayRecovery(''),
    restore: kubesprayRecovery(' -e etcd_snapshot={backup}'),
  },
  k3s: rancher('k3s', 'k3s', 'k3s'),
  rke2: rancher('rke2', 'RKE2', 'rke2-server'),
  k0s: {
    name: 'k0s',
    source: 'Backup/Restore in the k0s documentation',
    start: 'k0s start',
    replace: [
      { text: 'On a healthy controller, remove {name}.', command: 'k0s etcd leave --peer-address {host}' },
      { text: 'On {name}, reset k0s and then reboot.', command: 'k0s stop; k0s reset' },
      {
        text: 'On a healthy controller, create a token. Join {name} with it.',
        command: 'k0s token create --role=controller',
      },
    ],
    rebuild: null,
    restore: [
      {
        text: 'On every controller, stop k0s and keep a copy of its data.',
        command: 'k0s stop; cp -a /var/lib/k0s "/var/lib/k0s.old-$(date +%Y%m%d-%H%M%S)"',
      },
      { text: 'On every controller, reset k0s and then reboot.', command: 'k0s reset' },
      {
        text: 'On {name}, restore an archive of `k0s backup`. Then install and start the controller.',
        command: 'k0s restore {backup}',
      },
      {
        text: 'Create a token, and join the other controllers with it.',
        command: 'k0s token create --role=controller',
      },
    ],
  },
  talos: {
    name: 'Talos',
    source: 'Disaster Recovery in the Talos documentation',
    snapshot: {
      text: 'Copy the database of {name}.',
      command: 'talosctl -n {host} cp /var/lib/etcd/member/snap/db {folder}',
    },
    start: 'talosctl -n {host} service etcd start',
    replace: [
      { text: 'Remove {name} through a healthy node.', command: 'talosctl -n {healthyHost} etcd remove-member {id}' },
      { text: 'Erase the data of {name}. It then adds itself again.', command: talosReset },
    ],
    rebuild: [
      {
        text: 'Copy the database of {name}, unless you already have.',
        command: 'talosctl -n {host} cp /var/lib/etcd/member/snap/db {folder}',
      },
      ...talosBootstrap('{folder}/db --recover-skip-hash-check'),
    ],
    restore: talosBootstrap('{backup}'),
    backUp: (source) =>
      step(`Save a snapshot from ${source.name}.`, sh`${talosctl(source)} etcd snapshot "etcd-${timestamp}.db"`),
    defragment: (member) => sh`${talosctl(member)} etcd defrag`,
  },
  openshift: {
    name: 'OpenShift',
    source: 'Control plane backup and restore in the OpenShift documentation',
    replace: [
      {
        text: 'On {node}, stop etcd and move its data away.',
        command: `mkdir -p /var/lib/etcd-backup && mv ${manifests}/etcd-pod.yaml /var/lib/etcd/member /var/lib/etcd-backup/`,
      },
      removeMember,
      quorumGuard(false),
      {
        text: 'Delete the Secrets of the member.',
        command: 'oc -n openshift-etcd delete secret etcd-peer-{node} etcd-serving-{node} etcd-serving-metrics-{node}',
      },
      redeploy,
      quorumGuard(true),
    ],
    rebuild: [
      {
        text: 'On {node}, restore the quorum. This needs OpenShift 4.18 or later.',
        command: 'sudo -E /usr/local/bin/quorum-restore.sh',
      },
      { text: 'Delete and create again the Machine of each host that is gone, one at a time.' },
      awaitOperators,
    ],
    restore: [
      { text: 'On every control plane node, stop etcd.', command: 'sudo -E /usr/local/bin/disable-etcd.sh' },
      {
        text: 'On {node}, restore the folder that has the backup.',
        command: 'sudo -E /usr/local/bin/cluster-restore.sh {backup}',
      },
      quorumGuard(false),
      awaitOperators,
      quorumGuard(true),
    ],
  },
  bitnami: {
    name: "Bitnami's chart",
    source: "the chart's README",
    first: [
      {
        text: 'Check whether the release sets `disasterRecovery.enabled`. If it does, a Pod that starts without a quorum deletes its data and restores the last snapshot. Copy the data volumes before any Pod restarts.',
      },
    ],
    replace: [
      {
        text: 'Delete the claim and the Pod of {name} in its namespace. The new Pod replaces its own member.',
        command: 'kubectl delete --wait=false pvc/data-{name} pod/{name}',
      },
    ],
    rebuild: [
      {
        text: 'Use the snapshot of {name}. If there is none, start over with another option, because the chart cannot restore a copied database.',
      },
      ...bitnamiRestore,
    ],
    restore: bitnamiRestore,
  },
}

/** The same advice in general terms, for the runbooks, which do not know the cluster. */
export const recoveryAdvice = {
  keepOptions:
    'Do not restart a member that still runs, and do not delete any data directory. Run `etcdctl snapshot save` against each member that responds, which works without a quorum.',
  plan: 'Run `etcdscope recover`, or open Members. It lists the options by what they lose: start a majority with its data, rebuild from the newest survivor, or restore a backup.',
  restore:
    'A rebuild or restore needs the same file and a new `--initial-cluster-token` on every member, `--bump-revision` with `--mark-compacted`, and a restart of every client. Afterwards, run `etcdscope export --lost`.',
  replace:
    'To replace a member, run `etcdscope recover` or open the Members page, which have the steps of your distribution. With plain etcd, move its data directory away, run `etcdctl member remove` and `etcdctl member add --learner`, start it with `--initial-cluster-state=existing` and promote it. Replace one member at a time.',
} as const
