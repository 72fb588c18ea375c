// @module-tag etcd
// @module-tag kubernetes

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createRedactor } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { applyObjects } from '../support/kubernetes/imperfections'
import { until } from '../support/until'

/** Applies a rule with indexes to what real controllers and an admission webhook make of a pod template. */

const variable = (name: string) => ({ name, value: `value-of-${name}` })
const sidecar = { name: 'proxy', image: 'proxy', env: [variable('proxy')] }
const injections = {
  nothing: { patch: [], readable: ['mode', 'port', 'level', 'format'] },
  sidecar: {
    patch: [{ op: 'add', path: '/spec/containers/0', value: sidecar }],
    readable: ['proxy', 'mode', 'port', 'level'],
  },
  variable: {
    patch: [{ op: 'add', path: '/spec/containers/0/env/0', value: variable('agent') }],
    readable: ['agent', 'level', 'format'],
  },
  // The OpenTelemetry operator moves one of the template's variables behind those that it adds.
  reordered: {
    patch: [
      { op: 'add', path: '/spec/containers/0/env/-', value: variable('agent') },
      { op: 'move', from: '/spec/containers/0/env/0', path: '/spec/containers/0/env/-' },
    ],
    readable: ['agent', 'level', 'format'],
  },
  // Istio adds an init container, and can move a proxy that the template has declared to the front.
  moved: {
    patch: [
      { op: 'add', path: '/spec/initContainers', value: [sidecar] },
      { op: 'move', from: '/spec/containers/1', path: '/spec/containers/0' },
    ],
    readable: ['proxy', 'mode', 'port', 'level'],
  },
}

let plane: ControlPlane
let webhook: ReturnType<typeof createServer>

beforeAll(async () => {
  plane = await startControlPlane()
  const { ca, serverCertFile, serverKeyFile } = plane.etcd.certificates
  const tls = { cert: readFileSync(serverCertFile), key: readFileSync(serverKeyFile) }
  webhook = createServer(tls, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const patch = btoa(JSON.stringify(injections[request.object.metadata.labels.run].patch))
    const response = { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch }
    outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }))
  })
  await once(webhook.listen(0, '127.0.0.1'), 'listening')
  await applyObjects(plane, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name: 'inject' },
    webhooks: [
      {
        name: 'inject.example.com',
        clientConfig: { url: `https://127.0.0.1:${webhook.address().port}/`, caBundle: ca.toString('base64') },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
      },
    ],
  })
  const dryRun = ['run', 'sidecar', '--image=web', '--dry-run=server', '-o', 'json']
  await until('the webhook to be called', async () => (await plane.tryKubectl(dryRun)).out.includes('value-of-proxy'))
})
afterAll(async () => {
  await plane?.stop()
  webhook?.close()
})

const paths = ['containers[0].env[1].value', 'volumes[0].hostPath.path'].map((path) => ({
  resource: 'statefulsets',
  path: `spec.template.spec.${path}`,
}))
const redact = redactOf({ redact: { paths } }, String)
const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7), redact })

async function readableVariables(prefix: string) {
  const read = async () => JSON.parse(await plane.etcd.etcdctl('get', '--prefix', prefix, '-w', 'json')).kvs?.[0]
  await until(`a key under ${prefix}`, read)
  const stored = await read()
  const value = Buffer.from(stored.value, 'base64')
  const subject = redactor.subjectOf(Buffer.from(stored.key, 'base64'), value)
  const redacted = redactor.redact(subject, value)
  expect(redactor.redact(subject, redacted), 'a purge must not redact more').toBeNull()
  return new Set(String(redacted).match(/(?<=value-of-)\w+/g))
}

it.each(Object.entries(injections))('redacts the copies of a variable with %s injected', async (name, { readable }) => {
  const labels = { run: name }
  const containers = [
    { name: 'web', image: 'web', env: ['mode', 'pin', 'port'].map(variable) },
    { name: 'log', image: 'log', env: ['level', 'format'].map(variable) },
  ]
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  const statefulSet = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec }
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify(statefulSet))
  expect(await readableVariables(`/registry/pods/default/${name}-0`)).toEqual(new Set(readable))
  for (const resource of ['statefulsets', 'controllerrevisions']) {
    const inTemplate = await readableVariables(`/registry/${resource}/default/${name}`)
    expect(inTemplate).toEqual(new Set(injections.nothing.readable))
  }
})

it("redacts a volume that the StatefulSet's controller has shifted", async () => {
  const labels = { run: 'nothing', app: 'claims' }
  const podSpec = {
    automountServiceAccountToken: false,
    containers: [{ name: 'web', image: 'web', env: [variable('mode')] }],
    volumes: [{ name: 'host', hostPath: { path: '/value-of-path' } }],
  }
  const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: podSpec },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
  }
  const statefulSet = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'claims' }, spec }
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify(statefulSet))
  expect(await readableVariables('/registry/pods/default/claims-0')).toEqual(new Set(['mode']))
})
