import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { suggestedRule } from '@/app/_screens/settings/prepareRedaction'
import { createDescriber, createRedactor } from '@/lib/applications'
import { describeEvents } from '@/lib/collector/recording/describeEvents'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { probableCredentials } from '@/lib/query/redaction/probableCredentials'
import { testDatabase } from '../store/testDatabase'

const fingerprintKey = Buffer.alloc(32, 7)

function entryOf(kind: string, name: string, container: object, ownerKind?: string) {
  const podSpec = { containers: [container] }
  const object = {
    apiVersion: kind === 'Pod' ? 'v1' : 'apps/v1',
    kind,
    metadata: { name, namespace: 'shop', ownerReferences: ownerKind && [{ kind: ownerKind, name }] },
    spec: kind === 'Pod' ? podSpec : { template: { spec: podSpec } },
  }
  return {
    key: Buffer.from(`/registry/${kind.toLowerCase()}s/shop/${name}`),
    value: Buffer.from(JSON.stringify(object)),
  }
}

it.each([
  ['command', ['serve', '--password=hunter2']],
  ['args', ['--db-password', 'hunter2']],
  ['args', ['-c', `login ghp_hunter2${'aB3'.repeat(10)}`]],
])('suggests a rule for %s %j that keeps those of other workloads', async (field, commandLine) => {
  const container = { name: 'app', [field]: commandLine }
  const affected = [entryOf('Deployment', 'web', container), entryOf('Pod', 'web-1', container, 'ReplicaSet')]
  const others = [
    entryOf('Deployment', 'other', { name: 'app', [field]: ['--verbose'] }),
    entryOf('Pod', 'scheduler', { name: 'scheduler', [field]: ['--verbose'] }, 'Node'),
  ]
  const { cluster, writer, reader, append } = await testDatabase()
  const events = [...affected, ...others].map((entry, index) => {
    const revision = BigInt(index + 2)
    return { ...entry, type: 'put', createRevision: revision, modRevision: revision, version: 1n, leaseId: 0n }
  })
  const describer = createDescriber({ prefixes: [], fingerprintKey })
  const timing = { receivedAtMs: Date.now(), lastAtMs: null, catchingUp: false }
  await append(await describeEvents(events, timing, { describer, writer, cluster, epoch: 1 }))

  const { items } = await probableCredentials({ reader, nowMs: Date.now() }, { cluster: 'prod' })
  expect(items).toHaveLength(1)
  const redact = redactOf({ redact: parse(suggestedRule(items[0])) }, String)
  const redactor = createRedactor({ prefixes: [], fingerprintKey, redact })
  const storedOf = ({ key, value }) => String(redactor.redact(redactor.subjectOf(key, value), value) ?? value)
  for (const entry of affected) expect(storedOf(entry)).not.toContain('hunter2')
  for (const entry of others) expect(storedOf(entry)).toContain('--verbose')
})
