// @module-tag kubectl

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { objectWriter } from '../support/history/objectChanges'
import { program } from '../support/processes/programs'
import { temporaryFolder, testDatabase } from '../unit/store/testDatabase'

/** What kubectl prints for a history that lacks something. Its typed decoder judges the placeholders. */

const etcdscope = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
const atMs = Date.parse('2026-03-01T03:00:00Z')
const labels = { app: 'web' }
const metadata = { name: 'web', namespace: 'shop', labels }
const container = {
  name: 'web',
  image: 'web:1',
  args: ['canary'],
  env: [{ name: 'DISH', value: 'canary' }],
  ports: [{ containerPort: 8080 }],
  resources: { limits: { cpu: '1' } },
  livenessProbe: { httpGet: { port: 8080, httpHeaders: [{ name: 'dish', value: 'canary' }] } },
}
const spec = { containers: [container], hostNetwork: true }
const objects = {
  pods: { apiVersion: 'v1', kind: 'Pod', metadata, spec, status: { startTime: '2026-03-01T02:00:00Z' } },
  configmaps: {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    binaryData: { key: btoa('canary'), open: btoa('soup') },
  },
  deployments: {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas: 3, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  },
}

async function kubectl(line: string, { scope, paths }: { scope?: object; paths?: object[] } = {}) {
  const { append, databaseUrl, writer, cluster, ownership } = await testDatabase()
  const none = { include: [], exclude: [], namespaces: [], excludeNamespaces: [] }
  if (scope) await writer.changeScope(cluster, ownership, { scope: { ...none, ...scope }, reason: '', atMs })
  const write = objectWriter()
  await append(Object.entries(objects).map(([folder, one]) => write(`/registry/${folder}/shop/web`, one, atMs)))
  const HOME = temporaryFolder()
  const ETCDSCOPE_CONFIG = path.join(HOME, 'config.yaml')
  const clusters = [{ name: 'prod', endpoints: ['http://127.0.0.1:1'], redact: paths && { paths } }]
  writeFileSync(ETCDSCOPE_CONFIG, JSON.stringify({ clusters }))
  const env = { PATH: process.env.PATH, DATABASE_URL: databaseUrl, HOME, ETCDSCOPE_CONFIG }
  const args = [etcdscope, 'as-of', '3', '--', program('kubectl'), ...line.split(' ')]
  const child = spawn(process.execPath, args, { cwd: HOME, env })
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  return { code, out, err }
}

it('warns when describe shows no Events because they are not recorded', async () => {
  const { err } = await kubectl('describe pod web -n shop', { scope: { exclude: ['/registry/events/'] } })
  expect(err).toMatch(/Warning: .*outside the recorded scope/)
})

it('names the scope when a type is unknown, and is silent if everything is recorded', async () => {
  const { err } = await kubectl('get certificates -A', { scope: { namespaces: ['shop'] } })
  expect(err).toMatch(/Only part of the cluster is recorded.*resource type "certificates"/s)
  expect(await kubectl('get pods -A')).toMatchObject({ code: 0, err: '' })
})

it.each([
  ['pods', 'spec.containers[*].args', /Args:\s+redacted, /],
  ['pods', 'spec.containers[*].env', /Environment:\s+redacted, /],
  ['pods', 'spec.containers[*].livenessProbe.httpGet.httpHeaders', /Liveness: +http-get/],
  [
    'pods',
    'spec.containers[*].ports[*].containerPort',
    /redacted fields: spec.containers\[0\].ports\[0\].containerPort/,
  ],
  ['pods', 'spec.containers[*].resources.limits.cpu', /redacted fields: spec.containers\[0\].resources.limits.cpu/],
  ['pods', 'spec.hostNetwork', /redacted fields: spec.hostNetwork/],
  ['pods', 'status.startTime', /redacted fields: status.startTime/],
  ['pods', 'metadata.labels', /Labels: +redacted=redacted, /],
  ['deployments', 'spec.replicas', /redacted fields: spec.replicas/],
  ['deployments', 'spec.template.spec', /redacted fields: spec.template.spec/],
  ['configmaps', 'binaryData.key', /^open: 4 bytes/m],
])('describes %s with a rule for %s', async (resource, field, shown) => {
  const described = await kubectl(`describe ${resource} web -n shop`, { paths: [{ resource, path: field }] })
  expect(described.code, described.err).toBe(0)
  expect(described.out).toMatch(shown)
  expect(described.out).toContain('do not apply')
})
