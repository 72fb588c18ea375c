// @module-tag etcd-3-5
// @module-tag kubernetes
// @module-tag lab

import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import type { RecoveryPlan } from '@/lib/contract'
import { createCollectorHarness } from '../support/collector/collectorHarness'
import { report } from '../support/longRun'
import { program } from '../support/processes/programs'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'
import { guestTimeoutMs } from './lab/guest'
import { kubeadmNode, startKubeadmGuest } from './lab/kubeadmGuest'

const entry = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
const eventually = <T>(what: string, attempt: () => Promise<T>) =>
  until(what, () => attempt().catch(() => null), guestTimeoutMs)

it("runs kubeadm's rebuild and restore as printed, on a node without etcd's tools", {
  timeout: 4 * guestTimeoutMs,
}, async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-kubeadm-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const { shell, kubeconfig, kubectl, powerOff } = await startKubeadmGuest(folder)
  onTestFinished(powerOff)
  await eventually("etcd's Pod", () => kubectl('-n', 'kube-system', 'get', 'pod', `etcd-${kubeadmNode}`))
  await shell('! command -v etcdutl && ! command -v etcdctl')

  const collector = await createCollectorHarness({ endpoints: [] })
  onTestFinished(() => collector.dispose())
  const metricsPods = { namespace: 'kube-system', podSelector: 'component=etcd' }
  await collector.start({ kubernetes: { kubeconfig, context: null }, metricsPods, metricsIntervalMs: 5_000 })
  const env = { DATABASE_URL: collector.databaseUrl }
  const json = async (...args: string[]) => JSON.parse((await runCli([...args, '--json'], { env })).out)
  const recorded = (epoch: number, revision = '0') =>
    eventually(`epoch ${epoch}`, async () => {
      const [{ cluster }] = await json('status')
      return cluster.epoch === epoch && cluster.state === 'live' && BigInt(cluster.storedRevision) >= BigInt(revision)
    })
  const create = async (name: string, epoch: number) =>
    recorded(
      epoch,
      await eventually(name, () => kubectl('create', 'configmap', name, '-o=jsonpath={.metadata.resourceVersion}')),
    )
  const names = async () =>
    (await eventually('the list', () => kubectl('get', 'configmaps', '-o=name'))).match(/app-\w+/g)

  writeFileSync(`${folder}/etcdscope`, `#!/bin/sh\nexec '${process.execPath}' '${entry}' "$@"\n`, { mode: 0o755 })
  const PATH = [folder, path.dirname(program('kubectl')), process.env.PATH].join(':')
  const variables = { ...env, PATH, HOME: folder, KUBECONFIG: kubeconfig, BACKUP: 'backup.db' }
  const workstation = async (command: string) =>
    (await promisify(execFile)('sh', ['-c', command], { cwd: folder, env: variables })).stdout
  const fetchFile = async (file: string) => writeFileSync(`${folder}/${file}`, await shell(`base64 ${file}`), 'base64')
  async function sendFile(file: string) {
    await workstation(`gzip -k ${file}`)
    const lines = readFileSync(`${folder}/${file}.gz`, 'base64').replace(/.{76}/g, '$&\n')
    await shell(`base64 -d <<'END' | gunzip > ${file}\n${lines}\nEND`)
  }

  async function follow(plan: RecoveryPlan, id: string, epoch: number) {
    expect(plan.distribution.id).toBe('kubeadm')
    for (const { text, command } of [...plan.first, ...plan.options.find((one) => one.id.startsWith(id)).steps]) {
      report(`${text}\n    ${command ?? ''}`)
      if (/open a shell/.test(text)) await shell('DATA_DIR=/var/lib/etcd')
      else if (/^Fetch /.test(text)) await fetchFile(text.split(' ')[1])
      else if (/^Copy \S+ to/.test(text)) await sendFile(text.split(' ')[1])
      else if (command === undefined) expect(text).toMatch(/^(Do not|Keep|The new cluster does not have)/)
      else if (/really down/.test(text)) await expect(shell(command)).rejects.toThrow('unhealthy')
      else if (/repeat the command/.test(text)) report(await eventually(text, () => shell(command)))
      else if (/^(On |Save a snapshot)/.test(text)) report(await shell(command))
      else {
        if (/^When etcdscope records/.test(text)) await recorded(epoch)
        report(await workstation(command))
      }
      if (/restart every kubelet/.test(text)) await shell('kill "$(cat /run/kubelet.pid)"')
    }
    for (const name of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
      await eventually(name, () => shell(`grep -lx ${name.slice(0, 15)} /proc/[0-9]*/comm 2>/dev/null | grep .`))
  }

  // The quorum is lost to a second voter that never starts.
  await create('app-first', 1)
  await eventually('the member to report', async () => (await json('recover')).members[0].lastKnown.version)
  const pki = '/etc/kubernetes/pki/etcd'
  const inPod = ['-n', 'kube-system', 'exec', `etcd-${kubeadmNode}`, '--', 'etcdctl']
  const credentials = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/server.crt`, `--key=${pki}/server.key`]
  await kubectl(
    ...inPod,
    ...credentials,
    '--command-timeout=1m',
    'member',
    'add',
    'mistake',
    '--peer-urls=https://127.0.0.1:1',
  )
  await eventually('the outage', async () => (await json('recover')).quorum !== 'available')
  await follow(await json('recover', '--option', 'rebuild'), 'rebuild', 2)
  expect(await names()).toEqual(['app-first'])

  // The only member loses its database.
  await shell('etcdctl --endpoints=https://127.0.0.1:2379 snapshot save backup.db')
  await fetchFile('backup.db')
  await create('app-second', 2)
  await shell('truncate -s 6000 /var/lib/etcd/member/snap/db')
  await eventually('the outage', async () => (await json('recover')).quorum !== 'available')
  await follow(await json('recover', '--damaged', kubeadmNode, '--backup', `${folder}/backup.db`), 'backup', 3)
  expect(await names()).toEqual(['app-first'])
  await workstation('kubectl create -f lost.yaml')
  expect(await names()).toEqual(['app-first', 'app-second'])
})
