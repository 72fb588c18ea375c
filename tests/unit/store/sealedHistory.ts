import { onTestFinished } from 'vitest'
import { handlers } from '@/lib/api/handlers'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { createRecordingDescriber } from '@/lib/collector/ingest/recordingDescriber'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { fingerprintOf } from '@/lib/kubernetes/redact/fingerprint'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { sealOpener } from '@/lib/redaction/sealOpener'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { openOperatorWriter } from '@/lib/store'
import { createSeals, sealKeyId } from '@/lib/store/value/seal'
import { createDeriver } from '@/lib/workloads/deriver'
import { openTables } from '../../support/history/databaseTables'
import { testDatabase } from './testDatabase'

export const keyOf = (byte: number) => Buffer.alloc(32, byte)
const { signal } = new AbortController()

export interface Installation {
  readonly fingerprintKey?: Uint8Array
  readonly secretKeys?: readonly Uint8Array[]
  readonly redact?: object
  /** What release 2.0 has stored for each of the next writes. */
  readonly storedBefore?: { summary: string; stored: string }[]
}

/** Release 1.6 stored what this detector finds in clear text. */
export const earlierRelease = { redact: { defaults: { credentials: false } } }

/** A history that the collector's own code records and the API's handlers read, under keys and rules that can change. */
export async function sealedHistory(first: Installation = {}) {
  const database = await testDatabase()
  const { writer, reader, cluster, ownership, databaseUrl } = database
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const tables = openTables(databaseUrl)
  onTestFinished(() => operator.close().then(tables.close))
  const live = new Map<string, { createRevision: bigint; version: bigint }>()
  const logged: string[] = []
  let revision = 1n

  async function start({
    fingerprintKey = keyOf(1),
    secretKeys = [keyOf(2)],
    redact: typed,
    storedBefore,
  }: Installation) {
    const redact = redactOf({ redact: typed }, String)
    const options = { prefixes: ['/registry'], redact, fingerprintKey, secretKey: secretKeys[0] ?? keyOf(9) }
    await writer.noteSealKey(sealKeyId(options.secretKey))
    const describer = await createRecordingDescriber(writer, cluster, options, (line) => logged.push(line))
    if (storedBefore !== undefined) tables.run("DELETE FROM upkeep WHERE name LIKE '% of cluster %'")
    function describeAsBefore(change) {
      const { summary, stored } = storedBefore.shift()
      const value = Buffer.from(stored, 'latin1')
      const isSealed = !value.equals(change.value)
      const seal = isSealed ? createSeals([options.secretKey], cluster.id).seal(value, change.value) : undefined
      const fingerprint = isSealed ? fingerprintOf(fingerprintKey, change.value, null) : null
      return { ...describer.describe(change), summary, value, seal, fingerprint }
    }
    const changes = createChangeWriter(writer, storedBefore ? { ...describer, describe: describeAsBefore } : describer)
    const clusters = [{ name: 'prod', kubernetesPrefixes: ['/registry'], redact }]
    return { changes, clusters, fingerprintKey, secretKeys }
  }
  let running = await start(first)

  function scope({ isAdmin = true } = {}) {
    const { clusters, fingerprintKey, secretKeys } = running
    const opener = sealOpener(reader, clusters, fingerprintKey, secretKeys)
    const seals = isAdmin ? { ...opener, record: operator.as('ada').recordUnsealing } : undefined
    return {
      reader: maskedReader(reader, clusters, fingerprintKey),
      redacted: { prod: clusters[0] },
      seals,
      sealHasPath: opener.hasPath,
      nowMs: Date.now(),
      version: 'test',
    }
  }

  async function request(name: string, query: object = {}, caller = {}) {
    const input = { ...query, ...endpoints[name].query?.parse(query), cluster: 'prod' }
    return endpoints[name].response.parse(await (await handlers[name]())(scope(caller), input))
  }

  return {
    ...database,
    tables,
    logged,
    request,
    scope,
    async restart(next: Installation) {
      running = await start(next)
    },
    /** Returns the revision as text. */
    async put(key: string, content: string | object, leaseId = 0n) {
      const value = Buffer.from(
        typeof content === 'string' || content instanceof Uint8Array ? content : JSON.stringify(content),
      )
      const after = revision === 1n ? 0n : revision
      revision++
      const { createRevision = revision, version = 0n } = live.get(key) ?? {}
      live.set(key, { createRevision, version: version + 1n })
      const event = { type: 'put', key: Buffer.from(key), value, modRevision: revision, leaseId, ...live.get(key) }
      const timing = { catchingUp: false, receivedAtMs: Date.now(), lastAtMs: null }
      await running.changes.append(
        { cluster, epoch: 1, ownership },
        { events: [event], timing, after, through: revision },
      )
      return String(revision)
    },
    newest: async (key: string) => (await request('history', { key })).items[0],
    unseal: async (key: string, unseal: string, at = 'now') => (await request('value', { key, unseal, at })).unsealed,
    purge: (apply = true, ownKeys = {}) => {
      const { clusters, fingerprintKey, secretKeys } = { ...running, ...ownKeys }
      return purgeHistory({ settings: { databaseUrl, clusters }, fingerprintKey, secretKeys, apply, signal })
    },
    async rolloutCauses() {
      const context = { cluster, writer, ownership: () => ownership, clock: systemClock, signal, log: () => {} }
      await createDeriver({ ...context, fingerprintKey: running.fingerprintKey }).catchUp()
      const rollouts = await reader.rolloutsWithin(cluster, 1, { from: 0n, to: revision, limit: 99 })
      return rollouts.toSorted((a, b) => Number(a.fromRevision - b.fromRevision)).map(({ cause }) => cause)
    },
  }
}

export function deployment({ password = 'hunter2', generation = 1, replicas = 1, labels = {}, image = 'web:1' } = {}) {
  const env = [
    { name: 'DB_PASSWORD', value: password },
    { name: 'API_TOKEN', value: 'opensesame' },
  ]
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'shop', uid: 'u1', generation, labels },
    spec: {
      replicas,
      template: { spec: { containers: [{ name: 'web', image, env, args: ['--token=abracadabra'] }] } },
    },
    status: {
      observedGeneration: generation,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
    },
  }
}
export const deploymentKey = '/registry/deployments/shop/web'
export const variable = (name: string) => `spec.template.spec.containers[name=web].env[name=${name}].value`
