import { expect, it } from 'vitest'
import { createRedactor } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'

function redactPod(value: Buffer, ...fields: string[]) {
  const paths = fields.map((field) => ({ resource: 'deployments', path: `spec.template.spec.containers[*].${field}` }))
  const redact = redactOf({ redact: { paths } }, String)
  const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7), redact })
  return redactor.redact(redactor.subjectOf(Buffer.from('/registry/pods/shop/web'), value), value) ?? value
}

function podWith(container: object) {
  const metadata = { name: 'web', ownerReferences: [{ kind: 'ReplicaSet', name: 'web' }] }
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
  const stored = redactPod(podWith({ env }), 'env[*].name')
  const purged = String(redactPod(stored, 'env[*].name', `env[name=${typed}].value`))
  expect(purged).not.toContain('hidden')
  expect(purged).toContain('readable')
})

it('keeps a Pod whose container has a redacted command, an undecoded field and no arguments', () => {
  const stored = String(redactPod(podWith({ image: 'readable', command: ['hidden'], '#99': 1 }), 'command'))
  expect(stored).not.toContain('hidden')
  expect(stored).toContain('readable')
})
