import protobuf from 'protobufjs'
import { expect, it } from 'vitest'
import descriptors from '@/lib/kubernetes/decode/tables/descriptors.json'
import { restorePart } from '@/lib/query/changes/exportLines'
import type { ValueRow } from '@/lib/store'

const root = protobuf.Root.fromJSON(descriptors as protobuf.INamespace)

/** An object as an apiserver stores it, with a field that no table has. */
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

const there = { isThere: true, object: null }

it('an object of a kind that cannot be read is no document: it would empty the live one', () => {
  const { kind, text } = restorePart(stored('policy/v1beta1', 'PodSecurityPolicy'), there, true)
  expect(kind).toBe('other')
  expect(text).toMatch(
    /^# "\/registry\/x\/a", revision 7, policy\/v1beta1 PodSecurityPolicy: .*nothing to apply\n# removed in Kube.*\n$/,
  )
})

it('a document without fields that are newer says what replace does to them', () => {
  const { kind, text } = restorePart(stored('v1', 'ConfigMap'), there, true)
  expect(kind).toBe('object')
  expect(text).toMatch(/# Some fields are not in .* kubectl replace removes them\.\n/)
  expect(restorePart(stored('v1', 'ConfigMap'), { isThere: false, object: null }, true).text).not.toContain('removes')
})
