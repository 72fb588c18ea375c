// @module-tag etcd-3-5
// @module-tag kubernetes
// @module-tag netns
// @module-tag mount

import { execFile } from 'node:child_process'
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import type { RecoveryPlan, RecoveryStep } from '@/lib/contract'
import { createCollectorHarness } from '../support/collector/collectorHarness'
import { eventually, patienceMs, startKubeadmNodes } from '../support/kubernetes/kubeadmNodes'
import { stepsIn } from '../support/product/operator'
import { expectRan } from '../support/product/recoveryCommands'
import { runCli } from '../support/product/runCli'

const entry = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')

it('replaces a node of kubeadm and rebuilds its cluster, with the commands as printed', {
  timeout: 5 * patienceMs,
}, async () => {
  const { folder, nodes, kubectl, join } = await startKubeadmNodes()
  const [cp1, cp2, cp3] = nodes
  const pem = (file: string) => readFileSync(`${cp1.root}/etc/kubernetes/pki/etcd/${file}`)
  const collector = await createCollectorHarness({ endpoints: nodes.map(({ endpoint }) => endpoint) })
  onTestFinished(() => collector.dispose())
  await collector.start({
    tls: {
      ca: pem('ca.crt'),
      cert: pem('healthcheck-client.crt'),
      key: pem('healthcheck-client.key'),
      serverName: null,
    },
  })
  const env = { DATABASE_URL: collector.databaseUrl }
  const json = async (...args: string[]) => JSON.parse((await runCli([...args, '--json'], { env })).out)
  const isRecorded = async (epoch: number) => {
    const [{ cluster, members }] = await json('status')
    const voters = members.filter(({ healthy, isLearner }) => healthy && !isLearner)
    return cluster.epoch === epoch && cluster.state === 'live' && voters.length === 3
  }
  writeFileSync(`${folder}/etcdscope`, `#!/bin/sh\nexec '${process.execPath}' '${entry}' "$@"\n`, { mode: 0o755 })
  const variables = { ...env, PATH: `${folder}:${process.env.PATH}`, HOME: folder, BACKUP: 'backup.db' }
  const workstation = (command: string) => promisify(execFile)('sh', ['-c', command], { cwd: folder, env: variables })
  const named = (text: string) => nodes.filter(({ name }) => text.includes(name))
  const ran: string[] = []

  async function follow(steps: readonly RecoveryStep[]) {
    for (const { text, command } of steps) {
      const where = /^On (every control plane node|cp\d(?:(?:,| and) cp\d)*)/.exec(text)?.[1] ?? ''
      const hosts = where.startsWith('every') ? nodes : named(where)
      if (command !== undefined) ran.push(command)
      if (/open a shell/.test(text)) for (const { shell } of hosts) await shell('DATA_DIR=/var/lib/etcd')
      else if (/^Fetch /.test(text))
        for (const [, file, from] of text.matchAll(/(\S+) from (cp\d)/g))
          copyFileSync(`${named(from)[0].home}/${file}`, `${folder}/${file}`)
      else if (/^Copy \S+ to the working/.test(text))
        for (const { home } of named(text))
          copyFileSync(`${folder}/${text.split(' ')[1]}`, `${home}/${text.split(' ')[1]}`)
      else if (command === undefined) expect(text).toMatch(/^(Do not|Keep|The cluster appears to use kubeadm)/)
      else if (/^Copy that backup/.test(text)) await workstation(`cp cp1/home/etcd-*.db backup.db && ${command}`)
      else if (/unless it is already gone/.test(text))
        await cp1.shell(command).catch(({ message }) => expect(message).toContain('member not found'))
      else if (/print the join command/.test(text)) await join(cp3, await hosts[0].shell(command))
      else if (/really down/.test(text)) await expect(cp1.shell(command)).rejects.toThrow('unhealthy')
      else if (/repeat the command/.test(text)) await eventually(text, () => cp1.shell(command))
      else if (hosts.length > 0) for (const { shell } of hosts) await shell(command)
      else if (command.startsWith('etcdctl ')) await cp1.shell(command)
      else {
        if (/^When etcdscope records/.test(text)) await eventually('the new epoch', () => isRecorded(2))
        await workstation(command)
      }
    }
  }
  const damage = ({ shell }: typeof cp1) =>
    shell(
      'truncate -s 6000 /var/lib/etcd/member/snap/db && for one in /proc/[0-9]*; do ! grep -qsx etcd $one/comm || kill -9 $(basename $one); done; true',
    )
  const expectData = async () => {
    for (const { endpoint } of nodes) {
      const get = `etcdctl --endpoints=${endpoint} get --keys-only /registry/configmaps/default/kept`
      expect(await eventually(endpoint, () => cp1.shell(get))).toContain('kept')
    }
    expect(await eventually('the API server', () => kubectl('get configmap kept -o name'))).toContain('kept')
  }
  await kubectl('create configmap kept')
  await eventually('three voters', () => isRecorded(1))

  await damage(cp3)
  // An earlier plan would save a snapshot of cp3, for which etcdctl waits without a limit.
  await eventually('the failure', async () =>
    (await json('recover')).members.some(({ name, state }) => name === 'cp3' && state !== 'responding'),
  )
  const replacement = await eventually('the replacement', async () =>
    stepsIn((await runCli(['recover', '--damaged', 'cp3'], { env })).out, 'Replace cp3'),
  )
  await follow(replacement)
  await eventually('three voters', () => isRecorded(1))
  await expectData()
  const [kept] = readdirSync(`${cp3.root}/lib`).filter((name) => name.startsWith('etcd.old-'))
  expect(readdirSync(`${cp3.root}/lib/${kept}/member`)).toEqual(['snap', 'wal'])

  for (const node of [cp1, cp3]) await damage(node)
  const plan: RecoveryPlan = await eventually('the outage', async () => {
    const one = await json('recover', '--damaged', 'cp1,cp3')
    return one.quorum === 'lost' && one
  })
  expect(plan.options[0].id).toBe(`rebuild:${cp2.name}`)
  await follow([...plan.first, ...plan.options[0].steps])
  await expectData()
  expectRan('kubeadm', ran)
})
