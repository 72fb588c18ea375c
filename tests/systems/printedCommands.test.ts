// @module-tag etcd-3-5
// @module-tag kubernetes
// @module-tag helm
// @module-tag gate

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { builtInRules, runbookOf } from '@/lib/alerts/builtin'
import { commands as ownCommands } from '@/lib/cli/commands'
import { parseCommandLine } from '@/lib/cli/parseCommandLine'
import { timestamp } from '@/lib/format/recovery/step'
import { sh } from '@/lib/format/shellQuote'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { makeCertificates } from '../support/network/certificates'
import { printedCommands, unknownPart } from '../support/printedCommands'
import { program } from '../support/processes/programs'

/** Runs every command in the advice of rules, runbooks, causes, checks and errors on throwaway clusters. */

/** The commands that begin like this cannot run here. */
const notRun: Readonly<Record<string, string>> = {
  'patronictl ': 'It needs a Patroni cluster, and all but `list` ask for confirmation on a terminal.',
  'kubeadm certs ': "It reads the certificates of kubeadm's host.",
  'aws eks ': 'It needs an AWS account.',
  'etcdutl check ': 'It needs etcdutl 3.5.32 or later.',
  'iostat ': "It reads the member's host, until it is interrupted.",
  'journalctl ': "It reads the member's host.",
  'chronyc ': "It reads the member's host.",
  'fuser ': "It reads the member's host.",
  'ss ': "It reads the member's host.",
  'grep pipe_write ': "It reads the member's host.",
  'sh undo.sh ': 'tests/systems/massDeletion.test.ts runs it with its exported file.',
}

/** The server understood the request and refused it, or the program asks for a password. */
const refusal = /etcdserver: |^Error from server|release: not found|Release not loaded|^Password of /m
const missingId = 'abc123'
const url = 'http://sample'
const member = { name: 'm1', clientUrls: [url], peerUrls: ['http://sample:2380'] }
const target = { cluster: 'test', context: 'test', endpoint: url }
const found = printedCommands({
  ...{ member, source: member, members: [member], voters: [member], healthyVoters: [member], targets: [member] },
  ...{ id: missingId, url, endpoints: [url], auth: { user: 'ann' }, settings: { auth: { user: 'ann' } } },
  ...{ target, cluster: 'test', deletion: { target }, format: 'txn', point: ['--at', '1'], selection: ['/app/'] },
  ...{ verb: 'promote', storedRevision: '1', compaction: { revision: '1' }, file: undefined, timestamp },
  keys: sh`'' --from-key`,
  own: ['http://127.0.0.1:1'],
  exportCommand: () => 'etcdscope export',
  // Values of these names are members in some files, and member names in others.
  option: (flag: string, value: unknown) => [flag, typeof value === 'string' ? value : member.name],
})

let etcd: EtcdCluster
let plane: ControlPlane
let env: Record<string, string>

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 3, failover: true })
  plane = await startControlPlane({ withControllers: false })
  const programs = [(await etcdBinary('3.5')).etcdctl, program('kubectl'), program('helm')]
  env = {
    PATH: [...programs.map((file) => path.dirname(file)), process.env.PATH].join(':'),
    HOME: etcd.folder,
    KUBECONFIG: plane.kubeconfig,
    CONTEXT_OF_CLUSTER: 'test',
    MEMBER_URL: etcd.endpoints[0],
    MEMBER_ID: missingId,
  }
  const write = (name: string, text: string | Buffer) => writeFileSync(path.join(etcd.folder, name), text)
  write('certificate', (await makeCertificates(etcd.folder)).ca)
  write('undo.yaml', '{ apiVersion: v1, kind: ConfigMap, metadata: { name: undone } }')
  mkdirSync(path.join(etcd.folder, 'CHART'))
  write('CHART/Chart.yaml', '{ apiVersion: v2, name: shop, version: 1.0.0 }')
})
afterAll(() => Promise.all([etcd?.stop(), plane?.stop()]))

/** Fills in the words that the reader has to replace. */
const filled = (command: string) =>
  command
    .replaceAll(url, etcd.endpoints[0])
    .replace(/\b(NEW|PEER)_URL\b/, 'http://127.0.0.1:1')
    .replace(/\bREVISION\b/, '1')
    .replace(/\b(NAME|NAMESPACE|RELEASE|ROLE)\b/g, (word) => word.toLowerCase())
    .replace(/-in FILE/, '-in certificate')

async function leaderVariables() {
  const statuses = JSON.parse((await etcd.etcdctl('endpoint', 'status', '-w', 'json')).replace(/:(\d{15,})/g, ':"$1"'))
  const leader = statuses.find(({ Status }) => Status.leader === Status.header.member_id)
  const follower = statuses.find((status) => status !== leader)
  return { LEADER_URL: leader.Endpoint, NEW_LEADER_ID: BigInt(follower.Status.header.member_id).toString(16) }
}

async function run(command: string): Promise<{ failed: boolean; output: string }> {
  const variables = {
    ...env,
    ...(command.includes('LEADER_URL') && (await leaderVariables())),
    // A command without a target relies on the reader's own settings.
    ...(!command.includes('etcdctl --endpoints') && { ETCDCTL_ENDPOINTS: etcd.endpoints[0] }),
    ...(command.includes('--user=root') && { ETCDCTL_PASSWORD: 'sesame' }),
  }
  return new Promise((resolve) => {
    const options = { cwd: etcd.folder, env: variables }
    const child = execFile('sh', ['-c', command], options, (error, out, err) =>
      resolve({ failed: error !== null, output: `${out}${err}` }),
    )
    child.stdin.end()
  })
}

const isListed = (command: string) => Object.keys(notRun).some((start) => command.startsWith(start))
const isOwn = (command: string) => command.startsWith('etcdscope ')

it('knows every part of every command, and lists only commands that are printed', () => {
  expect(found.length).toBeGreaterThan(60)
  expect(found.filter(({ command }) => command.includes(unknownPart))).toEqual([])
  expect(Object.keys(notRun).filter((start) => !found.some(({ command }) => command.startsWith(start)))).toEqual([])
})

it('has found the commands that the runbooks take from other modules', () => {
  const spans = builtInRules.flatMap(
    ({ name }) => JSON.stringify(runbookOf(name)).match(/`(etcdctl|kubectl|helm) [^`]+`/g) ?? [],
  )
  const known = found.map(({ command }) => JSON.stringify(`\`${command}\``).slice(1, -1))
  expect(spans.filter((span) => !known.includes(span))).toEqual([])
})

it.each(found.filter(({ command }) => isOwn(command)))('accepts $command', ({ command }) => {
  const [, ...args] = command.replace(/ > \S+$/, '').split(' ')
  expect(() => parseCommandLine(args, ownCommands)).not.toThrow()
})

it.each(found.filter(({ command }) => !isOwn(command) && !isListed(command)))('runs $command', async ({ command }) => {
  const { failed, output } = await run(filled(command))
  expect(failed && !refusal.test(output) ? output : 'accepted').toBe('accepted')
})

it('recognizes a usage error', async () => {
  for (const command of ['etcdctl move-leader', 'kubectl describe', 'helm rollback']) {
    const { failed, output } = await run(command)
    expect([failed, refusal.test(output)], output).toEqual([true, false])
  }
})
