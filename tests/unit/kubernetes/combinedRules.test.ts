import { expect, it } from 'vitest'
import { createRedactor } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'

function redactPod(value: Buffer, ...fields: string[]) {
  const paths = fields.map((field) => ({ resource: 'deployments', path: `spec.template.${field}` }))
  const redact = redactOf({ redact: { paths } }, String)
  const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7), redact })
  return redactor.redact(redactor.subjectOf(Buffer.from('/registry/pods/shop/web'), value), value) ?? value
}

function podWith(container: object, ownerKind = 'ReplicaSet') {
  const metadata = { name: 'web', ownerReferences: [{ kind: ownerKind, name: 'web', controller: true }] }
  const spec = { containers: [{ name: 'web', ...container }] }
  return Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec }))
}

it.each([
  ['dbPin', 'dbPin'],
  ['DB_PIN', 'db_pin'],
])('finds the variable %s as %s after its name was stored redacted', (name, typed) => {
  const env = [
    { name, value: 'hidden' },
    { name: 'MODE', value: 'readable' },
  ]
  const stored = redactPod(podWith({ env }), 'spec.containers[*].env[*].name')
  const purged = String(
    redactPod(stored, 'spec.containers[*].env[*].name', `spec.containers[*].env[name=${typed}].value`),
  )
  expect(purged).not.toContain('hidden')
  expect(purged).toContain('readable')
})

it('keeps a Pod whose container has a redacted command, an undecoded field and no arguments', () => {
  const stored = String(
    redactPod(podWith({ image: 'readable', command: ['hidden'], '#99': 1 }), 'spec.containers[*].command'),
  )
  expect(stored).not.toContain('hidden')
  expect(stored).toContain('readable')
})

it('follows the command of a container whose name was stored redacted', () => {
  const stored = redactPod(podWith({ command: ['wrapper'], args: ['moved'] }), 'spec.containers[*].name')
  expect(String(redactPod(stored, 'spec.containers[name=web].command'))).not.toContain('moved')
  expect(String(redactPod(stored, 'spec.containers[name=log].command'))).toContain('moved')
})

it('follows arguments into a command without managedFields, if a template keeps that command', () => {
  const container = { command: ['wrapper', 'moved'] }
  expect(String(redactPod(podWith(container), 'spec.containers[*].args'))).not.toContain('moved')
  expect(String(redactPod(podWith(container, 'Workflow'), 'spec.containers[*].args'))).toContain('moved')
})

it('keeps a command if nothing shows that its container had arguments', () => {
  expect(String(redactPod(podWith({ command: ['readable'] }), 'spec.containers[*].args'))).toContain('readable')
})

it.each(['ownerReferences', 'ownerReferences[*].kind'])("keeps a static Pod's arguments if %s is redacted", (field) => {
  const pod = podWith({ command: ['hidden'], args: ['readable'] }, 'Node')
  expect(String(redactPod(pod, 'spec.containers[*].command', `metadata.${field}`))).toContain('readable')
})

it.each([
  ['a ReplicaSet that does not control it', [{ kind: 'ReplicaSet' }], true],
  ['a ReplicaSet and a ConfigMap', [{ kind: 'ConfigMap' }, { kind: 'ReplicaSet' }], true],
  ['an operator', [{ kind: 'Workflow', controller: true }], false],
  ['a Deployment, as in Flink', [{ kind: 'Deployment', controller: true }], false],
])('decides whether to widen an index in a Pod that is owned by %s', (_, ownerReferences, isWidened) => {
  const pod = { ...JSON.parse(String(podWith({ args: ['first', 'second'] }))), metadata: { ownerReferences } }
  const stored = String(redactPod(Buffer.from(JSON.stringify(pod)), 'spec.containers[0].args[0]'))
  expect([stored.includes('first'), stored.includes('second')]).toEqual([false, !isWidened])
})

it.each(['ReplicaSet', 'RayCluster', 'Node'])(
  'covers every move in a Pod of a %s with rules for both command and args',
  (ownerKind) => {
    const pod = podWith({ image: 'readable', command: ['tini', '--', 'moved'], args: ['app', 'moved'] }, ownerKind)
    const stored = String(redactPod(pod, 'spec.containers[name=web].command', 'spec.containers[name=web].args'))
    expect([stored.includes('moved'), stored.includes('readable')]).toEqual([false, true])
  },
)
