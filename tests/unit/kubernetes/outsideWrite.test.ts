// @module-tag slow

import { describe, expect, it } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { readRecordedHistory } from '../../support/history/recordedHistory'

/** Direct writes to etcd must be detected, and writes through the API server must never be flagged. */

type Json = Record<string, unknown>
const written = '2026-11-22T10:00:00Z'
const writtenMs = Date.parse(written)
const fields = [{ manager: 'kubectl', operation: 'Update', time: written, fieldsV1: { 'f:spec': {}, 'f:data': {} } }]

function summaryOf(kind: string, before: Json, after: Json, observedMs: number | null = null, metadata: Json = {}) {
  const object = (part: Json) => {
    const { metadata: own, ...rest } = part as { metadata?: Json }
    return Buffer.from(
      JSON.stringify({
        apiVersion: 'v1',
        kind,
        metadata: { name: 'x', uid: 'u1', managedFields: fields, ...metadata, ...own },
        ...rest,
      }),
    )
  }
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })
  return describer.describe({
    op: 'put',
    key: Buffer.from(`/registry/${kind.toLowerCase()}s/shop/x`),
    value: object(after),
    created: false,
    leaseId: 0n,
    previous: object(before),
    previousFingerprint: null,
    observedMs,
  }).summary
}

const outside = /^written outside the apiserver: /
const [one, two] = [{ spec: { replicas: 1 } }, { spec: { replicas: 2 } }]
const [old, now] = [{ data: { a: '1' } }, { data: { a: '2' } }]
const later = writtenMs + 3_600_000

describe('detection of writes outside the API server', () => {
  it.each<[string, string, Json, Json, number | null, Json]>([
    ['a spec without a new generation', 'Deployment', one, two, null, { generation: 4 }],
    ['data, long after the newest manager', 'ConfigMap', old, now, later, {}],
    [
      'a label, long after the newest manager',
      'ConfigMap',
      old,
      { ...old, metadata: { labels: { x: 'y' } } },
      later,
      {},
    ],
  ])('flags %s', (_, kind, before, after, observedMs, metadata) => {
    expect(summaryOf(kind, before, after, observedMs, metadata)).toMatch(outside)
  })

  it.each<[string, string, Json, Json, number | null, Json]>([
    [
      'an incremented generation',
      'Deployment',
      { ...one, metadata: { generation: 4 } },
      { ...two, metadata: { generation: 5 } },
      null,
      {},
    ],
    ['a default that was filled in', 'Deployment', { spec: {} }, one, null, { generation: 4 }],
    ['a second write within the second', 'ConfigMap', old, now, writtenMs + 900, {}],
    ['a back-filled write, whose time is not known', 'ConfigMap', old, now, null, {}],
    ['an object without managedFields', 'ConfigMap', old, now, later, { managedFields: [] }],
    [
      'another object of the same name',
      'Deployment',
      one,
      { ...two, metadata: { uid: 'u2' } },
      null,
      { generation: 4 },
    ],
    ['the binding of a Pod', 'Pod', { spec: {} }, { spec: { nodeName: 'n1' } }, later, { generation: 1 }],
    [
      'a deletion request',
      'ConfigMap',
      old,
      { ...old, metadata: { deletionTimestamp: '2026-11-22T11:00:00Z' } },
      later,
      {},
    ],
  ])('does not flag %s', (_, kind, before, after, observedMs, metadata) => {
    expect(summaryOf(kind, before, after, observedMs, metadata)).not.toMatch(outside)
  })

  const deleted = { deletionTimestamp: '2026-11-22T11:00:00Z' }
  const conditions = (...types: string[]) => ({ conditions: types.map((type) => ({ type, status: 'True' })) })
  const container = (memory: unknown) => ({ containers: [{ name: 'web', resources: { limits: { memory } } }] })
  it.each<[string, string, Json, Json, Json]>([
    [
      'kubectl delete namespace',
      'Namespace',
      { status: { phase: 'Active' } },
      { metadata: deleted, status: { phase: 'Terminating' } },
      {},
    ],
    [
      'kubectl delete crd',
      'CustomResourceDefinition',
      { status: conditions('Established') },
      { metadata: deleted, status: conditions('Established', 'Terminating') },
      { generation: 1 },
    ],
    [
      'kubectl drain, which marks a Pod before it deletes it',
      'Pod',
      { status: conditions('Ready') },
      { status: conditions('Ready', 'DisruptionTarget') },
      {},
    ],
    [
      'a quantity in another notation',
      'Deployment',
      { spec: { template: { spec: container('128974848') } } },
      { spec: { template: { spec: container('123Mi') } } },
      { generation: 4 },
    ],
    [
      'a storage version migration',
      'HorizontalPodAutoscaler',
      { apiVersion: 'autoscaling/v1', spec: { targetCPUUtilizationPercentage: 80 } },
      { apiVersion: 'autoscaling/v2', spec: { metrics: [{ type: 'Resource' }], targetCPUUtilizationPercentage: 90 } },
      { generation: 4 },
    ],
    ['a default of a newer version, in a Pod', 'Pod', { spec: {} }, { spec: { hostUsers: true } }, {}],
    ['an empty list that is omitted', 'Deployment', { spec: { tolerations: [] } }, { spec: {} }, { generation: 4 }],
    [
      'the label that each namespace has since 1.21',
      'Namespace',
      { metadata: { labels: {} } },
      { metadata: { labels: { 'kubernetes.io/metadata.name': 'x' } } },
      {},
    ],
  ])('does not flag %s', (_, kind, before, after, metadata) => {
    expect(summaryOf(kind, before, after, later, metadata)).not.toMatch(outside)
  })

  it("does not flag a second write within a second when the API server's clock is ten minutes behind", () => {
    const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })
    const value = (mode: string) =>
      Buffer.from(
        JSON.stringify({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: 'x', uid: 'u1', managedFields: fields },
          data: { mode },
        }),
      )
    const write = (mode: string, previous: string, observedMs: number) =>
      describer.describe({
        op: 'put',
        key: Buffer.from('/registry/configmaps/shop/x'),
        value: value(mode),
        created: false,
        leaseId: 0n,
        previous: value(previous),
        previousFingerprint: null,
        observedMs,
      }).summary
    write('b', 'a', writtenMs + 600_000)
    expect(write('c', 'b', writtenMs + 600_400)).toBe('mode b → c')
    expect(write('d', 'c', writtenMs + 700_000)).toMatch(outside)
  })

  it('includes the evidence in the summary', () => {
    expect(summaryOf('Deployment', one, two, null, { generation: 4 })).toBe(
      'written outside the apiserver: replicas 1 → 2 (its generation stayed 4)',
    )
    expect(summaryOf('ConfigMap', old, now, later)).toBe(
      'written outside the apiserver: a 1 → 2 (no manager is entered for it, the newest at 2026-11-22T10:00:00Z)',
    )
  })

  it('flags none of the 12,000 recorded writes of a real API server', () => {
    const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32) })
    const previous = new Map<string, { value: Uint8Array | null; fingerprint: Uint8Array | null }>()
    const flagged: string[] = []
    let updates = 0
    for (const { op, key, value, version, leaseId, modRevision } of readRecordedHistory()) {
      const before = previous.get(key.toString())
      const result = describer.describe({
        op,
        key,
        value,
        created: version === 1n,
        leaseId,
        previous: before?.value ?? null,
        previousFingerprint: before?.fingerprint ?? null,
      })
      if (result.op === 'update') updates++
      if (outside.test(result.summary ?? '')) flagged.push(`${modRevision} ${result.summary}`)
      if (op === 'put') previous.set(key.toString(), result)
      else previous.delete(key.toString())
    }
    expect(updates).toBeGreaterThan(8_000)
    expect(flagged).toEqual([])
  })
})
