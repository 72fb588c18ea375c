// @module-tag etcd
// @module-tag kubernetes

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { templates } from '@/app/_screens/alerts/rules/templates'
import { groupText } from '@/app/_screens/history/log/GroupParts'
import { operationPauseMs } from '@/lib/core/cluster/operations'
import { entriesOf } from '@/lib/format/changeEntries'
import { undoPatch } from '@/lib/kubernetes/restore/undoPatch'
import { type HttpReceiver, startHttpReceiver } from '../support/alerts/httpReceiver'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { editAtRandom } from '../support/generators/randomEdits'
import { seededRandom } from '../support/generators/seededRandom'
import { readRecordedLists } from '../support/history/recordedHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { labelledWorkloads, selectors } from '../support/kubernetes/labelledWorkloads'
import { program } from '../support/processes/programs'
import { followAdvice } from '../support/product/followAdvice'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** kubectl, Helm and etcdctl write to a real control plane, which is recorded directly and through a kubeconfig. */

const clusters = ['direct', 'kubeconfig']
let plane: ControlPlane
let product: Product
let receiver: HttpReceiver
const cleanups: (() => unknown)[] = []
const file = (name: string) => path.join(plane.etcd.folder, name)
const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
const cli = (...args: string[]) => runCli([...args, '--server', product.address])
const apply = (...items: object[]) =>
  plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
const sent = () => receiver.requests.map(({ body }) => body).join('\n')
const slowly = { timeout: 45_000, interval: 500 }

beforeAll(async () => {
  plane = await startControlPlane()
  cleanups.push(() => plane.stop())
  receiver = await startHttpReceiver(undefined, (stop) => cleanups.push(stop))
  const { condition } = templates.find(({ id }) => id === 'image')
  const applied = { ...condition.measure, where: { namespaces: ['front'], ops: ['update'], significances: ['spec'] } }
  const config = {
    clusters: [
      { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
      { name: 'kubeconfig', kubernetes: { kubeconfig: plane.kubeconfig } },
    ],
    alerts: {
      allowTargets: ['127.0.0.1'],
      channels: [{ name: 'chat', target: { kind: 'slack', url: receiver.url }, groupIntervalMs: 5_000 }],
      rules: [
        { name: 'Image', ...condition },
        { name: 'Applied', ...condition, measure: applied },
      ],
    },
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  cleanups.push(() => product.dispose())
  for (const name of clusters)
    await until(`${name} to be live`, async () => (await get(`clusters/${name}`)).state === 'live')
  for (const name of ['edge', 'front', 'payroll']) await plane.kubectl(['create', 'namespace', name])
})
afterAll(async () => {
  for (const step of cleanups.reverse()) await step()
})

it('restores randomly edited objects with the undo patch, which the API server applies', async () => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  await apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'samples.example.com' },
    spec: { group: 'example.com', scope: 'Cluster', names: { kind: 'Sample', plural: 'samples' }, versions },
  })
  await plane.kubectl(['wait', '--for=condition=Established', 'crd/samples.example.com'])
  const random = seededRandom(4)
  // A random edit is rarely a valid Pod, so a custom resource carries the content.
  const specs = Object.values(readRecordedLists()).flatMap(({ items }) => items[0]?.spec ?? [])
  const cases = specs.map((spec, at) => {
    const before = { apiVersion: 'example.com/v1', kind: 'Sample', metadata: { name: `s${at}` }, spec }
    const after = structuredClone(before)
    for (let edits = at % 3; edits >= 0; edits--) editAtRandom(random, after.spec)
    return { before, after }
  })
  expect(cases.length).toBeGreaterThan(10)
  await plane.kubectl(['create', '-f', '-'], cases.map(({ after }) => JSON.stringify(after)).join('\n'))
  for (const { before, after } of cases) {
    const patch = JSON.stringify(undoPatch({ before, after, live: after }).operations)
    const result = await plane.kubectl([
      'patch',
      'sample',
      before.metadata.name,
      '--type=json',
      '-p',
      patch,
      '-o',
      'json',
    ])
    expect(JSON.parse(result).spec).toEqual(before.spec)
  }
})

it('shows a Helm upgrade with hooks as one row that starts with its versions and its image', async () => {
  const labels = { 'helm.sh/chart': '{{ .Chart.Name }}-{{ .Chart.Version }}', app: 'edge' }
  const annotations = { 'helm.sh/hook': 'pre-upgrade,post-upgrade', 'helm.sh/hook-delete-policy': 'hook-succeeded' }
  const containers = [{ name: 'controller', image: 'example.com/edge:{{ .Chart.AppVersion }}' }]
  const objects = [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'hook', annotations } },
    { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'hook', annotations } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', labels } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'edge', labels },
      spec: { selector: { matchLabels: { app: 'edge' } }, template: { metadata: { labels }, spec: { containers } } },
    },
  ]
  mkdirSync(file('chart/templates'), { recursive: true })
  writeFileSync(file('chart/templates/all.yaml'), objects.map((one) => stringify(one, { lineWidth: 0 })).join('---\n'))
  for (const [version, appVersion] of [
    ['4.14.3', 'v1.14.3'],
    ['4.15.1', 'v1.15.1'],
  ]) {
    writeFileSync(file('chart/Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name: 'edge', version, appVersion }))
    await promisify(execFile)(
      program('helm'),
      ['upgrade', '--install', 'edge', file('chart'), '-n', 'edge', '--kubeconfig', plane.kubeconfig],
      { env: { HOME: file('helm') } },
    )
  }
  for (const cluster of clusters) {
    const rows = async () => {
      const { items } = await get(`clusters/${cluster}/changes?grouping=true&significance=spec,metadata&limit=200`)
      const isOfUpgrade = ({ name, op }) => name === 'hook' || (name === 'settings' && op === 'update')
      return entriesOf(items)
        .filter(({ changes }) => changes.some(isOfUpgrade))
        .map((entry) => Object.values(groupText(entry)).join(''))
    }
    await expect
      .poll(rows, slowly)
      .toEqual(['4.14.3 → 4.15.1: image controller: v1.14.3 → v1.15.1 (Deployment edge) and 3 other objects'])
    const release = await get(`clusters/${cluster}/release?namespace=edge&name=edge`)
    expect(release.changes.map(({ resource }) => resource)).toContain('clusterroles')
    await expect
      .poll(sent, slowly)
      .toMatch(new RegExp(`${cluster}: Image: .*edge/edge: image controller: v1.14.3 → v1.15.1`))
  }
  expect(sent()).not.toMatch(/Image: .*created/)
})

it('names the edit of a network policy in a message, and says what the undo of that command leaves out', async () => {
  const write = (mode: string, spec: object) =>
    apply(
      ...['payroll', 'front', 'front', 'front', 'front', 'front'].map((namespace, at) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: `map-${at}`, namespace },
        data: { mode },
      })),
      {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'deny', namespace: 'front' },
        spec,
      },
    )
  await write('plum', { podSelector: {} })
  const updates = async (cluster: string, name: string) =>
    (await get(`clusters/${cluster}/changes?name=${name}&op=update`)).items
  // A pause of a second ends a command, and a busy host can cause one. The command is repeated until it has none.
  let attempts = 0
  for (let isUnbroken = false; !isUnbroken;) {
    await sleep(2 * operationPauseMs.command)
    await write(`pear-${++attempts}`, { podSelector: {}, ingress: Array(attempts).fill({}) })
    const spans = clusters.map(async (cluster) => {
      await expect.poll(() => updates(cluster, 'deny'), slowly).toHaveLength(attempts)
      const [[first], [last]] = await Promise.all(['map-0', 'deny'].map((name) => updates(cluster, name)))
      return Date.parse(last.at) - Date.parse(first.at)
    })
    isUnbroken = Math.max(...(await Promise.all(spans))) <= operationPauseMs.command
  }
  await expect.poll(sent, slowly).toMatch(/NetworkPolicy front\/deny( \(|: )ingress added/)
  expect(sent()).not.toContain('pear')
  const patch = (manager: string, data: object) =>
    plane.kubectl(['patch', 'cm', 'map-1', '-n', 'front', `--field-manager=${manager}`, '-p', JSON.stringify({ data })])
  for (let at = 0; at < 6; at++) await patch('operator', { seen: `${at}` })
  await patch('kubectl-edit', { added: 'later' })
  for (const cluster of clusters) {
    const changes = () => updates(cluster, 'map-1')
    await expect.poll(changes, slowly).toHaveLength(attempts + 7)
    const { key, revision } = (await changes()).at(-attempts)
    const rollback = `clusters/${cluster}/rollback?key=${key}&undo=${revision}`
    const byDefault = await get(rollback)
    expect(byDefault.advice.map(({ text }) => text).join('\n')).toContain(
      'wrote 6 other objects, which this does not undo',
    )
    const { advice, objects } = await get(`${rollback}&related=true`)
    expect(advice.map(({ text }) => text).join('\n')).not.toContain('does not undo')
    expect(objects.map(({ title }) => title)).toContain('ConfigMap payroll/map-0')
    expect(objects.find(({ title }) => title.endsWith('front/map-1')).after).toContain('added: later')
    const whole = await get(`clusters/${cluster}/rollback?key=${key}&at=${BigInt(revision) - 1n}`)
    expect(whole.advice.map(({ text }) => text).join('\n')).toMatch(/among them: revision \d+ by kubectl-edit/)
    const { out } = await cli('diff', key, '--to', revision, '--cluster', cluster)
    expect([out.includes('+  mode: pear'), out.includes('last-applied')]).toEqual([true, false])
  }
})

it('restores a version of a plain key with the transaction that rollback saves', async () => {
  const key = '/apisix/routes/1'
  for (const uri of ['/a', '/b', '/c']) await plane.etcd.etcdctl('put', key, JSON.stringify({ uri }))
  const changes = async () => (await get(`clusters/direct/changes?key=${key}`)).items
  await expect.poll(changes, slowly).toHaveLength(3)
  const [later, edit] = await changes()
  const command = `etcdscope rollback ${key} --at ${BigInt(edit.revision) - 1n} --cluster direct --server ${product.address}`
  const env = { ETCDCTL_CACERT: plane.etcd.certificates.caFile }
  const steps = `\`${command} > out\` \`cat out\` \`tail -n 1 out | sh\``
  const [, printed, applied] = followAdvice(steps, [(await etcdBinary('3.5')).etcdctl], env)
  expect(printed.stdout).toContain(`also reverts 1 later change: revision ${later.revision}`)
  expect(applied.stdout).toContain('SUCCESS')
  expect(await plane.etcd.etcdctl('get', key, '--print-value-only')).toContain('{"uri":"/a"}')
})

it('refuses a rule with an invalid path', async () => {
  const { condition } = templates.find(({ id }) => id === 'image')
  const measure = { ...condition.measure, where: { path: 'spec.containers[*' } }
  const response = await fetch(`${product.address}/api/v1/alert-rules`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'Typo', ...condition, measure }),
  })
  expect([response.status, (await response.json()).detail]).toEqual([
    400,
    expect.stringContaining('is not a field path'),
  ])
})

it('finds the workloads that kubectl finds by label, and finds them by image', async () => {
  await plane.kubectl(['create', 'namespace', 'teams'])
  await apply(...labelledWorkloads)
  const list = (cluster: string, query: object) =>
    get(`clusters/${cluster}/workloads?${new URLSearchParams({ namespace: 'teams', ...query })}`)
  const namesOf = ({ items, code }) => items?.map((one) => one.name ?? one.metadata.name).sort() ?? code
  const found = async (query: object, cluster = 'direct') => namesOf(await list(cluster, query))
  for (const cluster of clusters) await expect.poll(() => found({}, cluster), slowly).toHaveLength(5)
  for (const selector of selectors) {
    const expected = await plane.kubectl(['get', 'deploy,cronjob', '-n', 'teams', '-o', 'json', '-l', selector]).then(
      (json) => namesOf(JSON.parse(json)),
      () => 'BAD_REQUEST',
    )
    for (const cluster of clusters) expect(await found({ selector }, cluster), selector).toEqual(expected)
  }
  for (const q of ['team=pay', 'team in (pay)']) expect(await found({ q })).toEqual(['api', 'report'])
  expect(await found({ q: 'pay' })).toEqual(['api', 'db', 'report'])
  expect((await list('direct', { q: 'team=a b' })).detail).toContain('"a b" is not a label value')
  expect(await found({ q: 'example.com/web:1' })).toEqual(['web'])
  expect(await found({ image: 'setup-report' })).toEqual(['report'])

  const { revision } = await list('direct', {})
  await plane.kubectl(['label', 'cronjob/report', '-n', 'teams', 'team-'])
  await expect.poll(() => found({ selector: 'team=pay' }), slowly).toEqual(['api'])
  const filter = ['-l', 'team=pay', '--image', 'report:1', '--at', revision]
  const { out } = await cli('workloads', '--cluster', 'direct', '--json', ...filter)
  expect(namesOf(JSON.parse(out))).toEqual(['report'])
})
