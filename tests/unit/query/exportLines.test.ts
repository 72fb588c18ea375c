import protobuf from 'protobufjs'
import { expect, it } from 'vitest'
import descriptors from '@/lib/kubernetes/decode/tables/descriptors.json'
import { restorePart } from '@/lib/query/changes/exportLines'
import type { ValueRow } from '@/lib/store'

const root = protobuf.Root.fromJSON(descriptors as protobuf.INamespace)

/** Encodes an object as the API server stores it, with an unknown protobuf field. */
function stored(apiVersion: string, kind: string): ValueRow {
  const [object, unknown] = ['k8s.io.api.core.v1.ConfigMap', 'k8s.io.apimachinery.pkg.runtime.Unknown'].map((name) =>
    root.lookupType(name),
  )
  const known = object?.encode(object.fromObject({ metadata: { name: 'a' }, data: { x: '1' } })).finish() ?? []
  const raw = Buffer.concat([Buffer.from(known), Buffer.from([0xfa, 0x07, 2, 0x41, 0x42])])
  const value = Buffer.concat([
    Buffer.from('k8s\0'),
    unknown?.encode({ typeMeta: { apiVersion, kind }, raw }).finish() ?? raw,
  ])
  return { key: Buffer.from('/registry/x/a'), value, revision: 7n, fingerprint: null } as unknown as ValueRow
}

const existing = { isExisting: true, object: null }

it.each([
  ['an unknown kind', stored('policy/v1beta1', 'PodSecurityPolicy')],
  ['a known kind with a newer field', stored('v1', 'ConfigMap')],
])('comments out %s, because applying it would drop fields', (_, row) => {
  const { kind, text } = restorePart(row, existing, true)
  expect(kind).toBe('withheld')
  expect(text).toMatch(/# NOT APPLIED: name or remove the undecoded fields? .*#127/)
  expect(text.split('\n').filter((line) => /^[^#]/.test(line))).toEqual([])
})
