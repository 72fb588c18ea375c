import { execFileSync } from 'node:child_process'
import { describe, expect, it, onTestFinished } from 'vitest'
import { distributionIds, type Member, type RecoveryPlan } from '@/lib/contract'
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
    spec: { nodeName: 'cp1', containers: [{ name: 'etcd', command: ['etcd', '--data-dir=/var/lib/etcd'] }] },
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
  const pods = [0, 1, 2].map((at) => silent(`db-etcd-${at}`, at, `http://db-etcd-${at}.db-etcd-headless.db.svc:2380`))

  it.each([
    ['k3s', [node({}, { kubeletVersion: 'v1.31.4+k3s1' })], suffixed, 'k3s server --cluster-reset'],
    ['rke2', [node({}, { kubeletVersion: 'v1.31.4+rke2r1' }), staticPod], suffixed, 'rke2 server --cluster-reset'],
    ['k0s', [node({}, { kubeletVersion: 'v1.31.4+k0s' })], hosts, 'k0s restore'],
    ['talos', [node({}, { osImage: 'Talos (v1.9.1)' })], hosts, 'talosctl -n 10.0.0.1 bootstrap --recover-from'],
    ['openshift', [node({ labels: { 'node.openshift.io/os_id': 'rhcos' } })], hosts, 'quorum-restore.sh'],
    ['kubeadm', [kubeadmNode, staticPod], hosts, 'mv /etc/kubernetes/manifests/etcd.yaml'],
    ['kubespray', [kubeadmNode], three((index) => `etcd${index}`), 'recover-control-plane.yml'],
    ['bitnami', [], pods, 'startFromSnapshot.enabled=true'],
  ])('recognizes %s, and says that its steps were not run', async (id, writes, members, command) => {
    const plan = await planOf(writes, members)
    expect(plan.distribution).toMatchObject({ id, note: expect.stringMatching(/appears to use .* have not been run/) })
    expect(commandsOf(plan).join('\n')).toContain(command)
  })

  it.each([
    ['k3s', node({}, { kubeletVersion: 'v1.31.4+k3s1' })],
    ['kubeadm', kubeadmNode],
  ])('uses the plain steps for %s with an external etcd', async (_name, write) => {
    expect((await planOf([write], hosts)).distribution).toEqual({ id: 'plain', name: 'etcd', note: null })
  })

  it("warns about Bitnami's disaster recovery before any Pod is started", async () => {
    expect((await planOf([], pods)).first[0].text).toContain('disasterRecovery')
  })

  it.each(distributionIds)('keeps a name as text in every command for %s', async (distribution) => {
    const name = `x'; touch "$(y)" #`
    const members = [silent(name, 1), ...hosts.slice(1)]
    const plan = await planOf([], members, { distribution })
    const healthy = [members[0], member('b'), member('c')]
    const repairs = maintenanceProcedures(clusterOf(healthy), healthy, plan).filter(({ isRepair }) => isRepair)
    expect(repairs).toHaveLength(1)
    const commands = [...commandsOf(plan), ...repairs[0].steps.flatMap(({ command }) => command ?? [])]
    execFileSync('sh', ['-n', '-c', commands.join('\n')])
    for (const command of commands) {
      expect(command).not.toMatch(/(?<!\$)\{\w+\}/)
      expect(command.replace(/'[^']*'|\\'/g, '')).not.toContain('$(y)')
    }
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
