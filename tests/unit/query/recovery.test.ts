// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import type { Member, RecoveryPlan } from '@/lib/contract'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { recovery } from '@/lib/query/recovery/recovery'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'
import { clusterOf, member, unreachableMember } from '../ui/membersFixtures'

/** The steps of plain etcd run in tests/integration/members/recovery.test.ts. These tests cover what cannot run here. */

const silent = (name: string, index: number, peerUrl = `https://10.0.0.${index}:2380`): Member => ({
  ...unreachableMember('a'),
  id: `a${index}`,
  name,
  clientUrls: [`https://10.0.0.${index}:2379`],
  peerUrls: [peerUrl],
  lastKnown: {
    at: '2026-01-01T00:00:00.000Z',
    role: 'follower',
    raftIndex: '9',
    revision: '2',
    version: '3.5.30',
    dbSizeBytes: 1,
  },
})
const three = (name: (index: number) => string) => [1, 2, 3].map((index) => silent(name(index), index))

const node = (metadata: object, nodeInfo: object = {}) =>
  [
    '/registry/minions/cp1',
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'cp1', ...metadata }, status: { nodeInfo } },
  ] as const
const kubeadmNode = node({ annotations: { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///cri.sock' } })
const kubeadmConfig = [
  '/registry/configmaps/kube-system/kubeadm-config',
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kubeadm-config', namespace: 'kube-system' } },
] as const
const staticPod = [
  '/registry/pods/kube-system/etcd-cp1',
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'etcd-cp1',
      namespace: 'kube-system',
      labels: { component: 'etcd' },
      annotations: { 'kubeadm.kubernetes.io/etcd.advertise-client-urls': 'https://10.0.0.1:2379' },
    },
    spec: { nodeName: 'cp1', containers: [{ name: 'etcd', command: ['etcd', '--data-dir', '/var/lib/etcd'] }] },
  },
] as const

async function planOf(writes: Parameters<typeof eventsOf>[0], members: Member[], input: object = {}) {
  const history = await recordPlain(eventsOf([['/app/a', '1'], ...writes]))
  onTestFinished(() => history.dispose())
  const { reader } = history.scope
  const withMembers = async (name: string) => {
    const row = await reader.cluster(name)
    return { ...row, snapshot: { ...row.snapshot, document: { ...row.snapshot.document, members, healthy: false } } }
  }
  const scope = { ...history.scope, reader: { ...reader, cluster: withMembers } }
  return recovery(scope, { cluster: 'plain', all: 'false', ...input })
}

const commandsOf = ({ first, options }: RecoveryPlan) =>
  [...first, ...options.flatMap(({ steps }) => steps)].flatMap(({ command }) => command ?? [])

describe('the recovery plan', () => {
  const suffixed = three((index) => `cp${index}-0a1b2c3d`)
  const hosts = three((index) => `cp${index}`)
  const local = hosts.map((one) => ({ ...one, clientUrls: ['https://127.0.0.1:2379'] }))
  const sprayed = three((index) => `etcd${index}`)
  const pods = [0, 1, 2].map((at) => silent(`db-etcd-${at}`, at, `http://db-etcd-${at}.db-etcd-headless.db.svc:2380`))

  it.each([
    ['k3s', [node({}, { kubeletVersion: 'v1.31.4+k3s1' })], suffixed, 'k3s server --cluster-reset'],
    ['rke2', [node({}, { kubeletVersion: 'v1.31.4+rke2r1' }), staticPod], suffixed, 'rke2 server --cluster-reset'],
    ['k0s', [node({}, { kubeletVersion: 'v1.31.4+k0s' })], local, 'k0s restore'],
    ['talos', [node({}, { osImage: 'Talos (v1.9.1)' })], hosts, 'talosctl -n 10.0.0.1 bootstrap --recover-from'],
    ['openshift', [node({ labels: { 'node.openshift.io/os_id': 'rhcos' } })], hosts, 'quorum-restore.sh'],
    ['kubeadm', [kubeadmNode, staticPod], hosts, 'mv /etc/kubernetes/manifests/etcd.yaml'],
    ['kubespray', [kubeadmNode], sprayed, 'systemctl start --no-block etcd'],
    ['kubespray', [node({}), kubeadmConfig], sprayed, 'etcdutl snapshot restore'],
    ['bitnami', [], pods, 'startFromSnapshot.enabled=true'],
  ])('recognizes %s, and says which of its steps were run', async (id, writes, members, command) => {
    const plan = await planOf(writes, members)
    expect(plan.distribution).toMatchObject({
      id,
      note: expect.stringMatching(/appears to use .* (have not been|were) run/),
    })
    expect(commandsOf(plan).join('\n')).toContain(command)
  })

  it.each([
    ['k3s', node({}, { kubeletVersion: 'v1.31.4+k3s1' })],
    ['k0s', node({}, { kubeletVersion: 'v1.31.4+k0s' })],
    ['kubeadm', kubeadmNode],
  ])('uses the plain steps for %s with an external etcd', async (_name, write) => {
    expect((await planOf([write], hosts)).distribution).toEqual({ id: 'plain', name: 'etcd', note: null })
  })

  it("warns about Bitnami's disaster recovery before any Pod is started", async () => {
    expect((await planOf([], pods)).first[0].text).toContain('disasterRecovery')
  })

  const optionOf = (plan: RecoveryPlan, id: string) =>
    plan.options
      .find((one) => one.id === id)
      .steps.map(({ text, command = '' }) => `${text} ${command}`)
      .join('\n')

  it.each(['k3s', 'rke2'])(
    'lets %s restore on a server that has joined, and warns that it does not bump',
    async (distribution) => {
      const plan = await planOf([], suffixed, { distribution })
      expect(optionOf(plan, 'rebuild')).toMatch(
        /--cluster-reset-restore-path=\S+ --server= --etcd-s3=false\n.*Without a revision bump/s,
      )
      expect(optionOf(plan, 'start')).toContain('systemctl start --no-block')
      expect(plan.notes.join()).toContain('does not bump the revision')
    },
  )

  it('saves the snapshot of each k0s member on its own host, and checks the form of the backup before the reset', async () => {
    const running = local.map((one) => ({ ...one, latencyMs: 1 }))
    const plan = await planOf([], running, { distribution: 'k0s' })
    expect(plan.first.flatMap(({ text }) => /^On (\w+), save a snapshot/.exec(text)?.[1] ?? [])).toEqual([
      'cp1',
      'cp2',
      'cp3',
    ])
    expect(optionOf(plan, 'backup')).toMatch(/grep etcd-snapshot.db.*k0s reset.*--config-out=(\S+) .*--config=\1 /s)
  })

  it('refers to the documentation of OpenShift before 4.18, between its own safe steps', async () => {
    const old = node({ labels: { 'node.openshift.io/os_id': 'rhcos' } }, { kubeletVersion: 'v1.30.7' })
    const plan = await planOf([old], hosts)
    expect(plan.options.map(({ id }) => id)).toEqual(['start', 'backup'])
    expect(optionOf(plan, 'backup')).toMatch(/compare-copies.*Before OpenShift 4.18/s)
    expect(commandsOf(plan).join()).not.toContain('disable-etcd.sh')
  })

  it("does not use the restore of Bitnami's chart on etcd 3.6", async () => {
    const recent = pods.map((one) => ({ ...one, lastKnown: { ...one.lastKnown, version: '3.6.4' } }))
    const commands = commandsOf(await planOf([], recent)).join('\n')
    expect(commands).toMatch(
      /kubectl --context \S+CONTEXT_OF_\S+ -n db scale statefulset\/db-etcd --replicas=0\netcdutl snapshot restore/,
    )
    expect(commands).not.toContain('startFromSnapshot')
  })

  it.each([
    ['openshift', 'etcd-peer-master-20260101 '],
    ['k3s', ' delete node master\n'],
  ])('removes the suffix of a name only if %s adds one', async (distribution, expected) => {
    const members = [silent('master-20260101', 1), member('b'), member('c')]
    const [{ steps }] = maintenanceProcedures(clusterOf(members), members, await planOf([], members, { distribution }))
    expect(steps.map(({ command }) => command).join('\n')).toContain(expected)
  })

  it('reads a flag whose value is the next word', async () => {
    expect(optionOf(await planOf([staticPod], hosts, { distribution: 'plain' }), 'backup')).toContain(
      'started with /var/lib/etcd',
    )
  })

  it('does not take the address of the metrics for the name of a member', async () => {
    const scraped = hosts.map((one, at) => ({ ...one, name: `10.0.0.${at}:2381`, clientUrls: [], peerUrls: [] }))
    const plan = await planOf([], scraped, { damaged: '10.0.0.1' })
    expect(plan.members.map(({ state }) => state === 'damaged')).toEqual([false, true, false])
    expect(optionOf(plan, 'rebuild')).toMatch(
      /--name="\$\{NAME_OF_10_0_0_0_2381_IN_plain:\?\}" .*="\$\{PEER_URL_OF_10_0_0_0_2381_IN_plain:/,
    )
    await expect(planOf([], scraped, { damaged: 'm0' })).rejects.toThrow('use these addresses')
  })

  it('stops the restore of an unknown number of members, and plans for all once they are named', async () => {
    const assumed = await planOf([], [])
    expect(optionOf(assumed, 'backup')).toMatch(/^Do not continue unless etcd has only one member.*--members/)

    for (const members of ['a,b, c,a', 'a b c']) {
      const plan = await planOf([], [], { members })
      expect(plan.options.map(({ id }) => id)).toEqual(expect.arrayContaining(['start', 'rebuild', 'rebuild:c']))
      expect(optionOf(plan, 'backup')).toMatch(/--initial-cluster=a="[^ ]*,b="[^ ]*,c="\$\{PEER_URL_OF_c_IN_plain:/)
      expect(optionOf(plan, 'backup')).not.toContain('only one member')
    }
  })

  it('gives a member a new address, and no longer counts on its vote', async () => {
    const plan = await planOf([], hosts, { gone: 'cp1', newAddresses: 'cp1=[fd00::1], cp2=new.example:1:2' })
    expect(plan.options.map(({ id }) => id)).not.toContain('start')
    expect(optionOf(plan, 'backup')).toContain(
      'cp1=https://[fd00::1]:2380,cp2=https://new.example:2,cp3=https://10.0.0.3:2380',
    )
  })

  it.each(['cp1', 'cp1=https://a', 'cp1=a:1', 'cp1=a:1:99999'])('rejects the new address %s', async (newAddresses) => {
    await expect(planOf([], hosts, { newAddresses })).rejects.toThrow('is not NAME=HOST')
  })

  it('makes a learner a voter in place of one that is gone', async () => {
    const plan = await planOf([], [...hosts, { ...silent('new', 4), isLearner: true }], { gone: 'cp1,cp2' })
    expect(optionOf(plan, 'rebuild')).toContain(
      '--initial-cluster=cp3=https://10.0.0.3:2380,new=https://10.0.0.4:2380 ',
    )
  })

  it('leaves a learner out of the new cluster, but can rebuild from it', async () => {
    const plan = await planOf([], [...hosts, { ...silent('new', 4), isLearner: true }])
    expect(plan.options.map(({ id }) => id)).toContain('rebuild:new')
    expect(commandsOf(plan).filter((command) => command.includes('new=https'))).toEqual([])
  })

  it('offers to start a member that was added and never started', async () => {
    const running = { ...hosts[0], latencyMs: 1 }
    const plan = await planOf([], [running, { ...silent('', 2), lastKnown: undefined }])
    expect(plan.options.slice(0, 2).map(({ title }) => title)).toEqual(['Start a2', 'Rebuild from cp1'])
  })

  it('does not guess the loss of a member that has reported nothing', async () => {
    const plan = await planOf([], [{ ...hosts[0], lastKnown: undefined }, ...hosts.slice(1)])
    expect(plan.options.find(({ id }) => id === 'rebuild:cp1')).toMatchObject({ lostRevisions: null })
  })

  it('rejects an unknown member with the list of members', async () => {
    await expect(planOf([], hosts, { gone: 'cp1,cp9' })).rejects.toThrow(
      'no member "cp9". The members are: cp1, cp2, cp3',
    )
  })
})
