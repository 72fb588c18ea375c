// @module-tag etcd
// @module-tag kubernetes

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { surveyCluster } from '@/lib/collector/survey/surveyCluster'
import { systemClock } from '@/lib/core/clock'
import { distributionFacts } from '@/lib/query/doctor/distributionFacts'
import { clusterOfEntry } from '@/lib/runtime/connect/clusterOfEntry'
import { infrastructure } from '../support/kubernetes/distributionObjects'
import { startKubeadmCluster } from '../support/kubernetes/kubeadmCluster'
import { createObjects } from '../support/kubernetes/kubelet'
import { outputOf, program } from '../support/processes/programs'
import { applyFix, idsWith, runDoctor } from '../support/product/runDoctor'
import { until } from '../support/until'

/** Runs `doctor` through the API server of three real members, whose Pods have the specs that kubeadm writes. */

let cluster: Awaited<ReturnType<typeof startKubeadmCluster>>
const examine = (...flags: string[]) => runDoctor(['--kubeconfig', cluster.kubeconfig, ...flags])

/** Nothing dials the addresses in a manifest. Only its ports are replaced, because the kubelet forwards to them. */
function kubeadmPod(index: number) {
  const { folder, members } = cluster.etcd
  const { name, endpoint } = members[index]
  const [kubeadm, config] = [program('kubeadm'), path.join(folder, 'kubeadm.yaml')]
  const documents = [
    {
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: `192.0.2.${11 + index}` },
      nodeRegistration: { name, criSocket: `unix://${folder}/cri.sock` },
    },
    { kind: 'ClusterConfiguration', kubernetesVersion: outputOf(kubeadm, 'version', '-o', 'short').trim() },
  ]
  writeFileSync(
    config,
    documents.map((one) => JSON.stringify({ apiVersion: 'kubeadm.k8s.io/v1beta4', ...one })).join('\n---\n'),
  )
  const env = { PATH: process.env.PATH, KUBEADM_INIT_DRYRUN_DIR: folder }
  execFileSync(kubeadm, ['init', 'phase', 'etcd', 'local', '--dry-run', '--config', config], { env, stdio: 'pipe' })
  const manifest = readFileSync(path.join(folder, 'etcd.yaml'), 'utf8')
    .replaceAll('2379', new URL(endpoint).port)
    .replaceAll('2381', String(cluster.metricsPorts[index]))
  const { kind, metadata, spec } = parse(manifest)
  return { kind, metadata: { ...metadata, name: `etcd-${name}` }, spec: { ...spec, nodeName: name } }
}

beforeAll(async () => {
  cluster = await startKubeadmCluster({ certificateDays: 365 })
  await cluster.kubectl(['delete', 'pods', '-n', 'kube-system', '--all', '--force'])
  await createObjects(cluster, ...[0, 1, 2].map(kubeadmPod), {
    kind: 'Secret',
    metadata: { name: 'a' },
    data: { a: 'YQ==' },
  })
})
afterAll(() => cluster?.stop())

/** Lists Events in a loop, because the API server has no cache for them. */
async function whileListing<T>(headers: object, concurrency: number, work: () => Promise<T>): Promise<T> {
  const { token } = JSON.parse(readFileSync(cluster.kubeconfig, 'utf8')).users[0].user
  const options = { ca: cluster.etcd.certificates.ca, headers: { ...headers, authorization: `Bearer ${token}` } }
  const list = () =>
    new Promise((resolve, reject) =>
      get(`${cluster.address}/api/v1/events`, options, (response) => response.resume().on('end', resolve)).on(
        'error',
        reject,
      ),
    )
  let isDone = false
  const listing = (async () => {
    while (!isDone) await Promise.all([setTimeout(200), ...Array.from({ length: concurrency }, list)])
  })()
  return await work().finally(() => {
    isDone = true
    return listing
  })
}

it('finds no failure in the default configuration of kubeadm, and names the resource that a client lists', async () => {
  const event = (at: number) => ({
    kind: 'Event',
    metadata: { name: `e${at}` },
    involvedObject: { namespace: 'kube-system' },
  })
  await createObjects(cluster, ...Array.from({ length: 50 }, (_, at) => event(at)))
  const { code, report, checks } = await whileListing({}, 1, examine)
  const failed = checks['known-bugs'].status === 'failed' ? ['known-bugs'] : []
  expect([code, idsWith(report, 'failed'), report.notes]).toEqual([failed.length, failed, []])
  // The disk is that of the test machine, and the version is that of its etcd.
  const warnings = idsWith(report, 'warning').filter(
    (id) => !['disks', 'known-bugs', 'next-upgrade', 'secrets'].includes(id),
  )
  expect(warnings).toEqual([])
  expect(idsWith(report, 'passed')).toEqual(
    expect.arrayContaining(['voters', 'unsafe-flags', 'equal-settings', 'exposure', 'flow-control']),
  )
  expect(checks.health.status).toBe('unknown')
  expect(checks.health.text).toMatch(/^Every member responds, but an alarm can be missed/)
  expect(checks.secrets.text).toMatch(/has not encrypted or decrypted any/)
  expect(checks.certificates.text).toMatch(/expires in 36[45] days\. No certificate was read from the peer ports\.$/)
  expect(report.load.listed[0].name).toBe('events')
  expect(report.load.time.map(({ name }) => name)).toContain('events')
})

it('finds plain Secrets in etcd, until the printed fix has been applied', async () => {
  const { endpoints, certificates, folder } = cluster.etcd
  const direct = async () =>
    (await runDoctor(['--endpoints', endpoints.join(), '--cacert', certificates.caFile])).checks.secrets
  const plain = await direct()
  expect(plain).toMatchObject({
    status: 'warning',
    text: 'In a sample of 1 out of 1 Secrets, 1 is stored without encryption.',
  })

  const config = path.join(folder, 'encryption.json')
  const providers = [
    { aescbc: { keys: [{ name: 'key', secret: randomBytes(32).toString('base64') }] } },
    { identity: {} },
  ]
  const resources = [{ resources: ['secrets'], providers }]
  writeFileSync(
    config,
    JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }),
  )
  await cluster.restartApiserver([`--encryption-provider-config=${config}`])
  await applyFix(plain, program('kubectl'), folder, {
    KUBECONFIG: cluster.kubeconfig,
    [/CONTEXT_OF_\w+/.exec(JSON.stringify(plain.fix))[0]]: 'test',
  })
  expect((await direct()).status).toBe('passed')
  await cluster.restartApiserver([`--encryption-provider-config=${config}`])
})

it('finds rejected requests and encrypted Secrets without access to etcd', async () => {
  const apiVersion = 'flowcontrol.apiserver.k8s.io/v1'
  const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: 'Reject' } }
  const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true }
  const rules = [{ subjects: [{ kind: 'User', user: { name: 'lister' } }], resourceRules: [everything] }]
  const metadata = { name: 'lister' }
  await createObjects(
    cluster,
    { apiVersion, kind: 'PriorityLevelConfiguration', metadata, spec: { type: 'Limited', limited } },
    {
      apiVersion,
      kind: 'FlowSchema',
      metadata,
      spec: { priorityLevelConfiguration: metadata, matchingPrecedence: 100, rules },
    },
  )
  const { checks } = await until('rejected requests', async () => {
    const result = await whileListing({ 'impersonate-user': 'lister' }, 10, () => examine('--api-only'))
    return result.checks['flow-control'].status === 'warning' && result
  })
  expect(checks['flow-control'].text).toMatch(/in the flow schema lister\.$/)
  expect(checks.secrets.status).toBe('passed')
  expect(checks.health.text).toMatch(/^etcd's members are not visible/)
  expect(checks['database-size'].text).toMatch(/of a guessed quota of 2 GiB\.$/)
})

it('recognizes OpenShift through the API server, with its quota and its topology', async () => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await createObjects(cluster, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'infrastructures.config.openshift.io' },
    spec: {
      group: 'config.openshift.io',
      scope: 'Cluster',
      names: { plural: 'infrastructures', kind: 'Infrastructure' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  await until('the new resource', () =>
    createObjects(cluster, infrastructure('DualReplica')).then(
      () => true,
      () => false,
    ),
  )
  await cluster.kubectl(['label', 'nodes', '--all', 'node.openshift.io/os_id=rhcos'])
  const settings = clusterOfEntry(
    { name: 'doctor', kubernetes: { kubeconfig: cluster.kubeconfig } },
    { env: {}, subjectOf: String, origin: 'flags' },
  )
  const signal = new AbortController().signal
  const options = { clock: systemClock, signal, measuresLoad: false, recognize: distributionFacts }
  expect(await surveyCluster(settings, options)).toMatchObject({
    distribution: 'openshift',
    isFenced: true,
    storage: { quotaBytes: 8 * 1024 ** 3 },
  })
})
