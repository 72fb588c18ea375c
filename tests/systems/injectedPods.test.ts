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
const overrides = JSON.stringify({ containers: [{ name: 'web', env: [variable('pin')] }] })
/** An init container puts `wrapper` on a volume that has another name. */
const copiedWrapper = (wrapper: string, installer: object, mountOptions = {}) => {
  const mount = { name: 'tools', mountPath: '/tools' }
  const patch = [
    { op: 'copy', from: '/spec/containers/0/command/0', path: '/spec/containers/0/args/0' },
    { op: 'replace', path: '/spec/containers/0/command', value: [wrapper] },
    { op: 'add', path: '/spec/volumes/-', value: { name: 'tools', emptyDir: {} } },
    { op: 'add', path: '/spec/containers/0/volumeMounts/-', value: { ...mount, ...mountOptions } },
    { op: 'add', path: '/spec/initContainers', value: [{ name: 'prepare', volumeMounts: [mount], ...installer }] },
  ]
  return { patch, readable: [] }
}
/** The Pod keeps the values that admission has added, and its owner keeps the others. */
const injections = {
  nothing: { patch: [], readable: [] },
  sidecar: { patch: [{ op: 'add', path: '/spec/containers/0', value: sidecar }], readable: ['proxy'] },
  variable: {
    patch: [{ op: 'add', path: '/spec/containers/0/env/0', value: variable('agent') }],
    readable: ['agent'],
  },
  // The OpenTelemetry operator moves one of the template's variables behind those that it adds.
  reordered: {
    patch: [
      { op: 'add', path: '/spec/containers/0/env/-', value: variable('agent') },
      { op: 'move', from: '/spec/containers/0/env/0', path: '/spec/containers/0/env/-' },
    ],
    readable: ['agent'],
  },
  // Istio adds an init container, and can move a proxy that the template has declared to the front.
  moved: {
    patch: [
      { op: 'add', path: '/spec/initContainers', value: [sidecar] },
      { op: 'move', from: '/spec/containers/1', path: '/spec/containers/0' },
    ],
    readable: ['proxy'],
  },
  'swapped-containers': {
    patch: [{ op: 'move', from: '/spec/containers/1', path: '/spec/containers/0' }],
    readable: [],
  },
  'swapped-variables': {
    patch: [{ op: 'move', from: '/spec/containers/0/env/1', path: '/spec/containers/0/env/0' }],
    readable: [],
  },
  // Istio turns a proxy that the template has declared into a native sidecar, and saves the declaration.
  native: {
    patch: [
      { op: 'add', path: '/metadata/annotations', value: { 'proxy.istio.io/overrides': overrides } },
      { op: 'add', path: '/spec/initContainers', value: [sidecar] },
      { op: 'add', path: '/spec/containers/0/restartPolicy', value: 'Always' },
      { op: 'move', from: '/spec/containers/0', path: '/spec/initContainers/0' },
    ],
    readable: ['proxy'],
  },
  // The webhook of Bank-Vaults puts a container's command before its arguments.
  wrapped: { patch: [{ op: 'add', path: '/spec/containers/0/args/0', value: 'serve' }], readable: [] },
  'command-before-args': {
    patch: [
      { op: 'copy', from: '/spec/containers/0/command/0', path: '/spec/containers/0/args/0' },
      { op: 'replace', path: '/spec/containers/0/command', value: ['/vault/vault-env'] },
      { op: 'add', path: '/spec/containers/0', value: { ...sidecar, command: ['proxy'], args: ['value-of-listen'] } },
    ],
    readable: ['proxy', 'listen'],
  },
  'args-after-command': {
    patch: [
      { op: 'copy', from: '/spec/containers/0/args/0', path: '/spec/containers/0/command/-' },
      { op: 'remove', path: '/spec/containers/0/args' },
    ],
    readable: [],
  },
  'command-as-args': {
    patch: [
      { op: 'copy', from: '/spec/containers/0/command', path: '/spec/containers/0/args' },
      { op: 'replace', path: '/spec/containers/0/command', value: ['tini', '--'] },
    ],
    readable: [],
  },
  'replaced-args': {
    patch: [
      { op: 'copy', from: '/spec/containers/0/args/0', path: '/spec/containers/0/command/-' },
      { op: 'replace', path: '/spec/containers/0/args', value: ['--verbose'] },
    ],
    readable: [],
  },
  // Bank-Vaults copies its wrapper to a volume.
  'mounted-wrapper': {
    patch: [
      { op: 'copy', from: '/spec/containers/0/command/0', path: '/spec/containers/0/args/0' },
      { op: 'replace', path: '/spec/containers/0/command', value: ['/vault/vault-env'] },
      { op: 'add', path: '/spec/volumes/-', value: { name: 'vault-env', emptyDir: { medium: 'Memory' } } },
      { op: 'add', path: '/spec/containers/0/volumeMounts/-', value: { name: 'vault-env', mountPath: '/vault/' } },
    ],
    readable: [],
  },
  // Tekton's wrapper has a fixed name. Others appear in the command line or the image of their init container.
  'tekton-wrapper': copiedWrapper('/tools/entrypoint', { image: 'prepare' }),
  'copied-wrapper': copiedWrapper('/tools/wrap', { image: 'shell', command: ['sh', '-c', 'cp /bin/wrap /tools/'] }),
  'nested-wrapper': copiedWrapper('/tools/bin/wrap', { image: 'shell', args: ['install', '--to=/tools/bin/wrap'] }),
  'installed-wrapper': copiedWrapper('/tools/wrap', { image: 'example.com/wrap:1', args: ['copy', '/tools'] }),
  'file-wrapper': copiedWrapper('/usr/bin/wrap', { image: 'shell' }, { mountPath: '/usr/bin/wrap', subPath: 'wrap' }),
  'remounted-wrapper': copiedWrapper(
    '/opt/bin/wrap',
    { image: 'shell', args: ['install', '/tools/bin/wrap'] },
    { mountPath: '/opt' },
  ),
  'unused-wrapper': {
    patch: copiedWrapper('', { image: 'shell', command: ['cp', '/bin/wrap', '/tools/'] }).patch.slice(2),
    readable: [],
  },
  renamed: {
    patch: [
      { op: 'replace', path: '/spec/containers/0/name', value: 'app' },
      { op: 'add', path: '/spec/containers/0', value: sidecar },
    ],
    readable: [],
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
    const { kind, metadata } = request.object
    const operations = JSON.stringify(injections[metadata.labels.run].patch)
    const patch = btoa(kind === 'Job' ? operations.replaceAll('/spec/', '/spec/template/spec/') : operations)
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
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
          { apiGroups: ['batch'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['jobs'] },
        ],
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
paths.push({ resource: 'cronjobs', path: 'spec.jobTemplate.spec.template.spec.containers[0].env[1].value' })

const templateRules = (fields: string) =>
  fields.split(' ').map((field) => ({ resource: 'deployments', path: `spec.template.spec.${field}` }))

const orphanOfDeployment = (run: string) => ({ generateName: 'created-', labels: { run, 'pod-template-hash': '5d4f' } })

async function createPod(metadata: object, containers: object[]) {
  const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } })
  return `/registry/pods/default/${await plane.kubectl(['create', '-f', '-', '-o', 'jsonpath={.metadata.name}'], pod)}`
}

async function readStored(prefix: string) {
  const read = async () => JSON.parse(await plane.etcd.etcdctl('get', '--prefix', prefix, '-w', 'json')).kvs?.[0]
  await until(`a key under ${prefix}`, read)
  const stored = await read()
  return { key: Buffer.from(stored.key, 'base64'), value: Buffer.from(stored.value, 'base64') }
}

async function readableVariables(prefix: string, rules = paths) {
  const { key, value } = await readStored(prefix)
  return readableIn(key, value, rules)
}

function redactorWith(rules: object[], keyByte = 7) {
  const redact = redactOf({ redact: { paths: rules } }, String)
  return createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, keyByte), redact })
}

function readableIn(key: Buffer, value: Buffer, rules: typeof paths) {
  const redactor = redactorWith(rules)
  const subject = redactor.subjectOf(key, value)
  const redacted = redactor.redact(subject, value) ?? value
  expect(redactor.redact(subject, redacted), 'a purge must not redact more').toBeNull()
  return new Set(String(redacted).match(/(?<=value-of-)\w+/g))
}

it.each(Object.entries(injections))('redacts the copies of a variable with %s injected', async (name, { readable }) => {
  const labels = { run: name }
  const containers = [
    { name: 'web', image: 'web', command: ['web'], args: ['-v'], env: ['mode', 'pin', 'port'].map(variable) },
    { name: 'log', image: 'log', env: ['level', 'format'].map(variable) },
  ]
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  const statefulSet = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec }
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify(statefulSet))
  expect(await readableVariables(`/registry/pods/default/${name}-0`)).toEqual(new Set(readable))
  for (const resource of ['statefulsets', 'controllerrevisions']) {
    const inTemplate = await readableVariables(`/registry/${resource}/default/${name}`)
    expect(inTemplate).toEqual(new Set(['mode', 'port', 'level', 'format']))
  }
})

it.each([
  ['containers[name=web].env[name=pin].value', 'native', ['proxy', 'mode', 'flag', 'level']],
  ['containers[*].env[name=pin].value', 'native', ['proxy', 'mode', 'flag', 'level']],
  ['containers[0].name containers[0].env[1].value', 'native', ['proxy', 'flag']],
  ['containers[name=web].args[0]', 'wrapped', ['mode', 'pin', 'level']],
  ['containers[name=web].env[1]', 'variable', ['agent', 'flag', 'level']],
  ['containers[1]', 'sidecar', ['proxy']],
  ['containers[*].name containers[1].env[0].value', 'sidecar', ['proxy', 'flag']],
  ['containers[*].env[*].name containers[0].env[1].value', 'variable', ['agent', 'flag']],
  ['containers[*].name containers[name=web].env[name=pin].value', 'nothing', ['mode', 'flag', 'level']],
])('applies a rule for %s with %s injected', async (fields, run, readable) => {
  const containers = [
    { name: 'web', image: 'web', args: ['value-of-flag'], env: ['mode', 'pin'].map(variable) },
    { name: 'log', image: 'log', env: [variable('level')] },
  ]
  const key = await createPod(orphanOfDeployment(run), containers)
  expect(await readableVariables(key, templateRules(fields))).toEqual(new Set(readable))
})

const commandLines = [
  { name: 'web', image: 'web', command: ['value-of-command'], args: ['value-of-flag'] },
  { name: 'log', image: 'log', args: ['value-of-level'] },
]

it.each([
  ['containers[*].command', 'command-before-args', ['proxy', 'listen', 'level']],
  ['containers[0].command[0]', 'command-before-args', ['proxy', 'listen', 'level']],
  ['containers[name=web].command', 'command-before-args', ['proxy', 'listen', 'level']],
  ['containers[name=web].args', 'args-after-command', ['level']],
  ['containers[name=web].args', 'replaced-args', ['level']],
  ['containers[name=web].args', 'nothing', ['command', 'level']],
])('follows %s with %s injected', async (field, run, readable) => {
  const key = await createPod(orphanOfDeployment(run), commandLines)
  expect(await readableVariables(key, templateRules(field))).toEqual(new Set(readable))
})

it.each([
  { name: 'by-hand' },
  { generateName: 'by-script-' },
  {
    name: 'static',
    finalizers: ['example.com/keep'],
    ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'a', uid: '1' }],
  },
])('keeps the arguments of a Pod without a template under a rule for commands: %j', async (metadata) => {
  const key = await createPod({ ...metadata, labels: { run: 'nothing' } }, commandLines)
  expect(await readableVariables(key, templateRules('containers[*].command'))).toEqual(new Set(['flag', 'level']))
})

/** The garbage collector cannot look up this kind, so it keeps the dependents. */
const operator = { apiVersion: 'example.com/v1', kind: 'Trainer', name: 'a', uid: '1', controller: true }
const ofOperator = (run: string) => ({ generateName: 'owned-', labels: { run }, ownerReferences: [operator] })

it.each([
  [{ resource: 'deployments' }, 'containers[*].command', 'nothing', ['flag', 'level']],
  [{ resource: 'deployments' }, 'containers[0].args[0]', 'nothing', ['command', 'level']],
  [{ keyPrefix: 'deployments/shop/web' }, 'containers[0].args[0]', 'nothing', ['command', 'level']],
  [{ keyPrefix: '/registry/deployments' }, 'containers[0].args[0]', 'nothing', ['command', 'level']],
  [{ resource: 'others.example.com' }, 'containers[*].command', 'nothing', ['flag', 'level']],
  [{ keyPrefix: '/registry/' }, 'containers[*].command', 'nothing', ['flag', 'level']],
  [{ resource: 'deployments' }, 'containers[name=web].command', 'mounted-wrapper', ['level']],
  [{ resource: 'deployments' }, 'containers[name=web].args', 'mounted-wrapper', ['level']],
  [{ resource: 'deployments' }, 'containers[name=web].args', 'args-after-command', ['level']],
  [{ resource: 'others.example.com' }, 'containers[0].args[0]', 'swapped-containers', ['command']],
  [{ resource: 'Trainer' }, 'containers[0].command', 'command-before-args', ['proxy', 'listen', 'level']],
  [{ keyPrefix: 'example.com/trainers/' }, 'containers[name=web].args', 'replaced-args', ['level']],
])("in an operator's Pod, applies a rule for %j and %s with %s injected", async (selector, field, run, readable) => {
  const key = await createPod(ofOperator(run), commandLines)
  const rules = [{ ...selector, path: `spec.template.spec.${field}` }]
  expect(await readableVariables(key, rules)).toEqual(new Set(readable))
})

it("follows a command into the arguments that admission has created in an operator's Pod", async () => {
  const key = await createPod(ofOperator('command-as-args'), [{ ...commandLines[0], args: undefined }])
  expect(await readableVariables(key, templateRules('containers[*].command'))).toEqual(new Set())
})

it("follows a wrapped command into the copy that kubectl debug makes of a Deployment's Pod", async () => {
  const name = (await createPod(orphanOfDeployment('mounted-wrapper'), commandLines)).split('/').at(-1)
  await plane.kubectl(['label', 'pod', name, '--overwrite', 'run=nothing', 'pod-template-hash-'])
  await plane.kubectl(['debug', name, '--copy-to=debugged', '--set-image=log=shell', '--profile=general'])
  const readable = await readableVariables('/registry/pods/default/debugged', templateRules('containers[*].command'))
  expect(readable).toEqual(new Set(['level']))
})

it.each(['command', 'command[0]'])('purges the arguments of a wrapper whose %s was stored redacted', async (field) => {
  const path = `spec.containers[name=web].${field}`
  for (const [run, readable] of [
    ['mounted-wrapper', ['level']],
    ['tekton-wrapper', ['level']],
    ['copied-wrapper', ['level']],
    ['nested-wrapper', ['level']],
    ['installed-wrapper', ['level']],
    ['file-wrapper', ['level']],
    ['remounted-wrapper', ['level']],
    ['unused-wrapper', ['flag', 'level']],
    ['nothing', ['flag', 'level']],
  ]) {
    const { key, value } = await readStored(await createPod(ofOperator(run), commandLines))
    const recorder = redactorWith([{ resource: 'pods', path }])
    const stored = Buffer.from(recorder.redact(recorder.subjectOf(key, value), value))
    expect.soft(readableIn(key, stored, templateRules(`containers[name=web].${field}`)), run).toEqual(new Set(readable))
  }
})

it.each(['pod-template-hash', 'controller-revision-hash', 'job-name'])(
  'keeps the arguments of a Pod that an operator has copied from another cluster with its label %s',
  async (label) => {
    const metadata = { ...ofOperator('nothing'), labels: { run: 'nothing', [label]: 'a' } }
    const key = await createPod(metadata, commandLines)
    expect(await readableVariables(key, templateRules('containers[*].command'))).toEqual(new Set(['flag', 'level']))
  },
)

it.each(['args', 'command'])('does not take the empty %s of an applied Job for a move', async (field) => {
  const container = {
    name: 'web',
    image: 'web',
    command: ['run', 'value-of-kept'],
    args: ['value-of-kept'],
    [field]: [],
  }
  const metadata = { name: `empty-${field}`, labels: { run: 'nothing' } }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: jobSpec([container]) }
  await plane.kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(job))
  const readable = await readableVariables(
    `/registry/jobs/default/empty-${field}`,
    templateRules(`containers[*].${field}`),
  )
  expect(readable).toEqual(new Set(['kept']))
})

function jobSpec(containers: object[]) {
  return { template: { metadata: { labels: { run: 'nothing' } }, spec: { containers, restartPolicy: 'Never' } } }
}

it.each([
  ['args-after-command', { ownerReferences: [operator] }],
  ['args-after-command', {}],
  ['replaced-args', { annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-01T00:00:00Z' } }],
])('follows arguments into the command of a Job and its Pod with %s injected: %j', async (run, owner) => {
  const metadata = { generateName: 'moved-', labels: { run }, ...owner }
  const job = JSON.stringify({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: jobSpec(commandLines) })
  const name = await plane.kubectl(['create', '-f', '-', '-o', 'jsonpath={.metadata.name}'], job)
  const rules = [{ resource: 'jobs', path: 'spec.template.spec.containers[name=web].args' }]
  for (const resource of ['jobs', 'pods'])
    expect(await readableVariables(`/registry/${resource}/default/${name}`, rules)).toEqual(new Set(['level']))
})

it.each([{ ownerReferences: [operator] }, { annotations: { 'cronjob.kubernetes.io/instantiate': 'manual' } }])(
  'keeps the arguments of a Job that may be their only record: %j',
  async (owner) => {
    const metadata = { generateName: 'kept-', labels: { run: 'nothing' }, ...owner }
    const job = JSON.stringify({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: jobSpec(commandLines) })
    const name = await plane.kubectl(['create', '-f', '-', '-o', 'jsonpath={.metadata.name}'], job)
    const readable = await readableVariables(`/registry/jobs/default/${name}`, templateRules('containers[*].command'))
    expect(readable).toEqual(new Set(['flag', 'level']))
  },
)

it.each([
  ['containers[*].name', 'sidecar', 'proxy'],
  ['containers[*].name', 'native', 'proxy'],
  ['containers[*].env[*].name', 'variable', 'agent'],
])('keeps injected values if %s was redacted with another key and %s injected', async (names, run, injected) => {
  const containers = [{ name: 'web', image: 'web', env: ['mode', 'pin'].map(variable) }, commandLines[1]]
  const { key, value } = await readStored(await createPod(orphanOfDeployment(run), containers))
  const rules = templateRules(`${names} containers[0].env[1].value`)
  // The index was in the rules during recording, or was added for the purge.
  for (const earlierRules of [rules, rules.slice(0, 1)]) {
    const recorder = redactorWith(earlierRules, 8)
    const stored = recorder.redact(recorder.subjectOf(key, value), value)
    expect(readableIn(key, Buffer.from(stored), rules)).toEqual(new Set([injected, 'level']))
  }
})

it.each(Object.keys(injections))(
  'leaves no secret and nothing to purge under any two rules with %s injected',
  async (run) => {
    const containers = commandLines.map((container) => ({
      ...container,
      env: ['mode', `${container.name}pin`].map(variable),
    }))
    const { key, value } = await readStored(await createPod(orphanOfDeployment(run), containers))
    const secrets = {
      'containers[0].env[1].value': 'webpin',
      'containers[1].env[1]': 'logpin',
      'containers[name=log].env[name=logpin].value': 'logpin',
      'containers[0].command': 'command',
      'containers[0].args[0]': 'flag',
    }
    const evidence = [
      'metadata.managedFields',
      'metadata.managedFields[*].fieldsV1',
      'metadata.labels',
      'spec.containers[0]',
      'spec.containers[*].name',
      'spec.containers[*].env[0]',
      'spec.containers[*].env[*].name',
      'spec.initContainers',
      'spec.initContainers[*].name',
    ]
    for (const [field, secret] of Object.entries(secrets)) {
      for (const path of evidence) {
        const rules = [{ resource: 'pods', path }, ...templateRules(field)]
        for (const ordered of [rules, rules.toReversed()])
          expect(readableIn(key, value, ordered), `${field} and ${path}`).not.toContain(secret)
      }
    }
  },
)

it('redacts a shifted variable whose name occurs twice', async () => {
  const env = [variable('mode'), variable('pin'), { name: 'pin', value: 'value-of-override' }]
  const spec = { containers: [{ name: 'web', image: 'web', env }] }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'twice', labels: { run: 'variable' } }, spec }
  await plane.kubectl(['create', '-f', '-'], JSON.stringify(pod))
  expect(await readableVariables('/registry/pods/default/twice')).not.toContain('pin')
})

it("redacts a volume that the StatefulSet's controller has shifted", async () => {
  const labels = { run: 'nothing', app: 'claims' }
  const podSpec = {
    automountServiceAccountToken: false,
    containers: [{ name: 'web', image: 'web', args: ['value-of-mode'] }],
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

it('redacts a shifted variable in the Job of a CronJob, and keeps the others in a Job without an owner', async () => {
  const containers = [{ name: 'web', image: 'web', env: ['mode', 'pin', 'port'].map(variable) }]
  const spec = jobSpec(containers)
  const jobTemplate = { metadata: { labels: { run: 'variable' } }, spec }
  await applyObjects(
    plane,
    {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'nightly', namespace: 'default' },
      spec: { schedule: '@daily', suspend: true, jobTemplate },
    },
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'alone', namespace: 'default', labels: { run: 'nothing' } },
      spec,
    },
  )
  await plane.kubectl(['create', 'job', 'nightly-1', '--from=cronjob/nightly'])
  expect(await readableVariables('/registry/jobs/default/nightly-1')).not.toContain('pin')
  expect(await readableVariables('/registry/pods/default/nightly-1')).not.toContain('pin')
  for (const key of ['cronjobs/default/nightly', 'jobs/default/alone'])
    expect(await readableVariables(`/registry/${key}`)).toEqual(new Set(['mode', 'port']))
  await plane.kubectl(['delete', 'cronjob', 'nightly', '--cascade=orphan'])
  expect(await readableVariables('/registry/jobs/default/nightly-1')).not.toContain('pin')
})
