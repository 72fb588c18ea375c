// @module-tag etcd-3-5
// @module-tag kubernetes

import { rm } from 'node:fs/promises'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { RecoveryPlan } from '@/lib/contract'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { clientTls } from '../support/etcd/etcdSettings'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { createOperator } from '../support/product/operator'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** Restores a real control plane that is recorded twice, with the printed commands, and brings the lost writes back. */

const patienceMs = 60_000
/** RBAC allows names that a shell must quote. */
const binding = "ada@example.com's access"
let plane: ControlPlane
const sources = {} as Record<'direct' | 'apiserver', CollectorHarness>
const kubectl = (line: string) => plane.kubectl(line.split(' '))
const cli = (source: CollectorHarness, ...args: string[]) => runCli(args, { env: { DATABASE_URL: source.databaseUrl } })
const clusterOf = async (source: CollectorHarness) => JSON.parse((await cli(source, 'status', '--json')).out)[0].cluster

/** Writes a marker and waits until both recordings have it. */
async function settle(epoch: number) {
  const created = await kubectl('-n default create configmap marker -o jsonpath={.metadata.resourceVersion}')
  await kubectl('-n default delete configmap marker')
  for (const source of Object.values(sources)) {
    await until(
      `epoch ${epoch} to be live`,
      async () => {
        const cluster = await clusterOf(source)
        return (
          cluster.epoch === epoch && cluster.state === 'live' && BigInt(cluster.storedRevision ?? 0) > BigInt(created)
        )
      },
      patienceMs,
    )
  }
}

beforeAll(async () => {
  plane = await startControlPlane()
  const [{ name, endpoint, peerUrl }] = plane.etcd.members
  // Through the API server, the plan learns the members from their static Pods.
  const flags = `--name=${name} --advertise-client-urls=${endpoint} --initial-advertise-peer-urls=${peerUrl}`
  await until('the ServiceAccount', () => kubectl('-n kube-system get serviceaccount default').catch(() => null))
  await kubectl(`-n kube-system run etcd-${name} --image=etcd --labels=component=etcd --command -- etcd ${flags}`)
  sources.direct = await createCollectorHarness(plane.etcd)
  await sources.direct.start({ commandContext: 'test', tls: clientTls(plane.etcd) })
  sources.apiserver = await createCollectorHarness({ endpoints: [] })
  await sources.apiserver.start({ kubernetes: { kubeconfig: plane.kubeconfig, context: null } })
  await until('both clusters', () => Promise.all(Object.values(sources).map(clusterOf)).catch(() => null))
  await settle(1)
})

afterAll(async () => {
  for (const source of Object.values(sources)) await source.dispose()
  await plane?.stop()
})

/** What users declared in the namespaces, according to the API server. */
async function declared(namespace: string) {
  const { items } = JSON.parse(await kubectl('get configmaps,secrets,deployments --all-namespaces -o json'))
  return Object.fromEntries(
    items
      .filter(({ metadata }) => metadata.namespace.startsWith(namespace) && metadata.name !== 'kube-root-ca.crt')
      .map(({ kind, metadata, data, spec }) => [`${kind} ${metadata.namespace}/${metadata.name}`, data ?? spec]),
  )
}

it.each([
  { ns: 'bumped', epoch: 2, planner: 'apiserver', isBumped: true },
  { ns: 'unbumped', epoch: 3, planner: 'direct', isBumped: false },
] as const)(
  'follows a $ns restore that was planned from the $planner source',
  async ({ ns, epoch, planner, isBumped }) => {
    const { etcd } = plane
    await kubectl(`create namespace ${ns}`)
    for (const name of ['flags', 'legacy', 'contested'])
      await kubectl(`-n ${ns} create configmap ${name} --from-literal=a=old`)
    await plane.kubectl(['-n', ns, 'create', 'rolebinding', binding, '--clusterrole=admin', '--user=ada'])
    await kubectl(`-n ${ns} create deployment web --image=web:1`)
    await until('its Pod', async () => (await kubectl(`-n ${ns} get pods -o name`)) !== '')
    await settle(epoch - 1)
    const backup = path.join(etcd.folder, `${ns}.db`)
    await etcd.etcdctl('snapshot', 'save', backup)
    const atBackup = await declared(ns)

    const setTo = (name: string, value: string) =>
      kubectl(`-n ${ns} patch configmap ${name} -p {"data":{"a":"${value}"}}`)
    await setTo('flags', 'new')
    await setTo('contested', 'new')
    await kubectl(`-n ${ns} delete configmap legacy`)
    await plane.kubectl(['-n', ns, 'delete', 'rolebinding', binding])
    await kubectl(`-n ${ns} set image deployment/web web=web:2`)
    await kubectl(`-n ${ns} create secret generic password --from-literal=password=hunter2`)
    await kubectl(`create namespace ${ns}-later`)
    await kubectl(`-n ${ns}-later create configmap fresh --from-literal=a=new`)
    await settle(epoch - 1)
    const before = await declared(ns)
    await etcd.members[0].kill('SIGKILL')
    await rm(etcd.members[0].dataDir, { recursive: true })

    const operator = await createOperator({
      etcd,
      binaries: await etcdBinary('3.5'),
      env: {
        DATABASE_URL: sources[planner].databaseUrl,
        ETCDCTL_CACERT: etcd.certificates.caFile,
        KUBECONFIG: plane.kubeconfig,
      },
      clients: { stop: plane.stopComponents, start: plane.startComponents },
      recorded: () => settle(epoch),
    })
    const printed = await cli(sources[planner], 'recover', '--backup', backup, '--option', 'backup', '--json')
    const plan: RecoveryPlan = JSON.parse(printed.out)
    const option = plan.options.find(({ id }) => id === 'backup')
    expect(option.details.join('\n')).toContain(`configmaps ${ns}/legacy`)
    const withoutBump = (command?: string) => command?.replace(/ --bump-revision=\d+ --mark-compacted/, '')
    await operator.follow(
      option.steps.map((step) => (isBumped ? step : { ...step, command: withoutBump(step.command) })),
      { backup },
    )
    expect(await declared(ns)).toEqual(atBackup)

    await setTo('contested', 'after')
    await settle(epoch)
    for (const [name, source] of Object.entries(sources)) {
      expect((await cli(source, 'get', `configmap/flags`, '-n', ns)).out, name).toContain('a: old')
      expect((await cli(source, 'get', `configmap/legacy`, '-n', ns)).code, name).toBe(0)
      const { out, err } = await cli(source, 'export', '--lost')
      expect(err.split('\nLeft to their owners')[0].split('\n'), name).toEqual([
        'The cluster lacks the last write to 8 keys. The export brings back 6 of them.',
        'The export creates: 2',
        `  configmaps ${ns}-later/fresh`,
        `  namespaces ${ns}-later`,
        'The export updates: 2',
        `  configmaps ${ns}/flags`,
        `  deployments ${ns}/web`,
        'The export deletes: 2',
        `  configmaps ${ns}/legacy`,
        `  rolebindings ${ns}/${binding}`,
        'Conflicts, left alone: 1',
        `  configmaps ${ns}/contested (written again after the restore)`,
        'Cannot come back: 1',
        `  secrets ${ns}/password (its data is not recorded)`,
      ])
      expect(out, name).toMatch(/^# left to its owner: replicasets .*: Deployment web re-creates it$/m)
      expect(out).not.toMatch(/hunter2|aHVudGVyMg/)
    }

    await operator.shell('etcdscope export --lost > lost.yaml')
    const commands = (await operator.read('lost.yaml')).match(/(?<=^# {3})kubectl .*/gm)
    expect(commands).toHaveLength(3)
    await kubectl(`-n ${ns} label configmap flags later=edit`)
    await operator.shell(`${commands[0].replaceAll('FILE', 'lost.yaml')} || true`)
    expect(await kubectl(`-n ${ns} get configmap flags -o jsonpath={.metadata.labels.later}`)).toBe('edit')
    await kubectl(`-n ${ns} label configmap flags later-`)
    await settle(epoch)
    await operator.shell('etcdscope export --lost > lost.yaml')
    // As the file says, replace and create each report errors for the objects of the other.
    for (const command of commands) await operator.shell(`${command.replaceAll('FILE', 'lost.yaml')} || true`)
    const { [`Secret ${ns}/password`]: _, ...recoverable } = before
    expect(await declared(ns)).toEqual({ ...recoverable, [`ConfigMap ${ns}/contested`]: { a: 'after' } })
    expect(await kubectl(`-n ${ns} get rolebindings -o name`)).toBe('')
    await settle(epoch)
    for (const source of Object.values(sources))
      expect((await cli(source, 'export', '--lost')).err).toContain('to 2 keys. The export brings back none of them.')
  },
)
