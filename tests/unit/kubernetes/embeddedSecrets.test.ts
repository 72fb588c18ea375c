import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { createDescriber, createRedactor } from '@/lib/applications'
import { encodeObject } from '@/lib/demo/kube/encodeObject'
import { createSeals } from '@/lib/store/value/seal'
import { pemOf } from '../../support/generators/plantedCredentials'

const canary = 'pear-canary'
const options = { prefixes: [], fingerprintKey: Buffer.alloc(32, 7) }
const seals = createSeals([Buffer.alloc(32, 9)], 1)
const redactor = createRedactor(options)

/** What becomes of `text` in a value, judged by what is stored and by what the seal restores. */
function fateOf(name: string, content: string | Buffer, text = canary) {
  const [key, value] = [Buffer.from(name), Buffer.from(content)]
  const change = { op: 'put', key, value, created: true, leaseId: 0n, previous: null, previousFingerprint: null }
  const described = createDescriber(options, seals.seal).describe(change)
  if (described.value === null) return 'destroyed'
  const stored = Buffer.from(described.value)
  expect(redactor.redact(redactor.subjectOf(key, stored), stored), 'a read or a purge hides no more').toBeNull()
  if (stored.includes(text)) return stored.equals(value) ? 'readable' : 'altered'
  expect(described.summary).not.toContain(text)
  const opened = described.seal && seals.open(stored, described.seal)
  return opened && value.equals(opened) ? 'sealed' : 'destroyed'
}

const metadata = { name: 'x', namespace: 'shop' }
const configMap = (part: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata, ...part })
const lastApplied = (object: object) => ({
  metadata: {
    ...metadata,
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) },
  },
})
const configMapKey = '/registry/configmaps/shop/x'
const places: Record<string, (text: string) => [string, string | Buffer]> = {
  'a plain key': (text) => ['/app/manifests', text],
  'a field of JSON': (text) => ['/app/manifests', JSON.stringify({ files: [text] })],
  'a block in YAML': (text) => ['/app/manifests', stringify({ file: text }, { lineWidth: 0 })],
  'a ConfigMap in protobuf': (text) => [configMapKey, encodeObject(configMap({ data: { file: text } }))],
  'a ConfigMap in JSON': (text) => [configMapKey, JSON.stringify(configMap({ data: { file: text } }))],
  'last-applied': (text) => [configMapKey, encodeObject(configMap(lastApplied(configMap({ data: { file: text } }))))],
  'an annotation of a Service': (text) => [
    '/registry/services/specs/shop/x',
    encodeObject({ apiVersion: 'v1', kind: 'Service', metadata: { ...metadata, annotations: { copy: text } } }),
  ],
  'a custom resource': (text) => [
    '/registry/example.io/bundles/shop/x',
    JSON.stringify({ apiVersion: 'example.io/v1', kind: 'Bundle', metadata, spec: { values: text } }),
  ],
}

const secret = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { license: canary } }
const empty = { apiVersion: 'v1', kind: 'Secret', metadata }
const entries = { license: canary }
const values = { tls: { certificateRefs: [{ kind: 'Secret', name: 'web' }] }, persistence: { data: { class: canary } } }
const flow = (object: unknown) => stringify(object, { collectionStyle: 'flow', lineWidth: 0 })
const layouts = (name: string, object: unknown) => ({
  [`${name} in block YAML`]: stringify(object),
  [`${name} in flow YAML`]: flow(object),
  [`${name} in JSON`]: JSON.stringify(object),
  [`${name} with CRLF`]: stringify(object).replaceAll('\n', '\r\n'),
  [`${name} in a list`]: stringify({ items: [{ kind: 'Pod' }, object] }),
  [`${name} among documents`]: `a: 1\n---\n${stringify(object)}--- # next\n{{ include "b" . }}\nb: 2\n`,
})

const keyPart = `${canary}-0123456789`
const publicKey = { kty: 'EC', crv: 'P-256', x: 'x'.repeat(43), y: 'y'.repeat(43) }
const privateKey = { ...publicKey, d: keyPart }
const base64 = (text: string) => Buffer.from(text).toString('base64')

const texts = {
  readable: {
    ...layouts('a reference', values),
    'a reference and a ConfigMap in two documents': `kind: Secret\nname: a\n---\nkind: ConfigMap\ndata:\n  a: ${canary}\n`,
    'a reference and a ConfigMap in one list': `- kind: Secret\n  name: a\n- kind: ConfigMap\n  data:\n    a: ${canary}\n`,
    'a reference with a version': JSON.stringify({ apiVersion: 'v1', kind: 'Secret', name: canary }),
    'a Secret without values': JSON.stringify([{ apiVersion: 'v1', kind: 'Secret', metadata }, { data: canary }]),
    'a reference under an anchor': `a: &a\n  kind: Secret\nb: *a\ndata: ${canary}\n`,
    'an example in a comment': `# - kind: Secret\n#   data:\n#     a: b\nmode: ${canary}\n`,
    'the labels of a Secret without values': JSON.stringify([{ ...empty, type: canary }, { data: {} }]),
    'a patch for another kind': stringify([values, { target: { kind: 'Pod' }, patch: 'data: {}' }]),
    'another kind': `kind: SecretStore\ndata:\n  a: ${canary}\n`,
  },
  sealed: {
    ...layouts('a reference with data', { kind: 'Secret', name: 'a', data: { license: canary } }),
    'a template': `{{- if .Values.on }}\n${stringify(secret)}{{- end }}\n`,
    'a template with expressions as values': `kind: Secret\nstringData:\n  a: {{ .Values.a | default "${canary}" }}\n`,
    'a template with variables': `kind: Secret\nstringData:\n  a: \${A:-${canary}}\n`,
    'a script': `kubectl apply -f - <<EOF\n${stringify(secret)}EOF\n`,
    'JSON in a command': `echo '${JSON.stringify(secret)}' | kubectl apply -f -`,
    'lines of JSON': `{"kind":"Pod"}\n${JSON.stringify(secret)}\n`,
    'truncated JSON': JSON.stringify([secret]).slice(0, -2),
    'manifests without a separator': `${stringify(secret)}kind: Pod\nstringData: {}\n`,
    ...layouts("a Secret as Python's client has it", { kind: 'Secret', metadata, data: null, string_data: entries }),
    ...layouts('a Secret with a spec', [{ ...empty, spec: { data: entries } }]),
    ...layouts('a Secret with wrong indentation', [{ ...empty, metadata: { ...metadata, stringData: entries } }]),
    ...layouts('a reference around data', { kind: 'Secret', name: 'a', template: { data: entries } }),
    ...layouts('a patch for a Secret', { target: { kind: 'Secret' }, patch: stringify({ stringData: entries }) }),
    ...layouts('a Secret of another API group', { ...secret, apiVersion: 'example.io/v1' }),
    ...layouts('a public web key and another field d', { keys: [publicKey], shard: { d: keyPart } }),
    ...layouts('a public web key with a field of another type', { ...publicKey, k: keyPart }),
    'a web key in a template': `{{- if .Values.on }}\n${stringify(privateKey)}{{- end }}\n`,
  },
  destroyed: {
    ...layouts('a private web key', { keys: [privateKey] }),
    'a private web key in a command': `echo '${JSON.stringify(privateKey)}' > key.json`,
    ...layouts('a Secret', secret),
    'a Secret after a reference': stringify([values, secret]).replace(canary, 'fast'),
    'a Secret that merges its kind': `base: &base\n  kind: Secret\nown:\n  <<: *base\n  data:\n    a: ${canary}\n`,
    'a Secret with an alias as its data': `a: &a\n  b: ${canary}\nown:\n  kind: "Secret"\n  data: *a\n`,
    'a list of Secrets in YAML': stringify({ kind: 'SecretList', items: [{ data: { a: canary } }] }),
  },
}

describe.each(Object.entries(places))('in %s', (_, place) => {
  it.each(Object.entries(texts))('the right texts are %s', (fate, examples) => {
    const wrong = Object.entries(examples)
      .map(([name, text]) => [name, fateOf(...place(text))])
      .filter(([, found]) => found !== fate)
    expect(wrong).toEqual([])
  })
})

it('seals only the entry of a ConfigMap that might be a Secret', () => {
  const value = encodeObject(configMap({ data: { chart: texts.sealed['a template'], mode: 'fast' } }))
  expect([fateOf(configMapKey, value), fateOf(configMapKey, value, 'fast')]).toEqual(['sealed', 'altered'])
})

it('reads a large chart beside its applied copy, and seals only the charts that exceed the limit', () => {
  const chart = (name: string) => `name: ${name}\n${stringify(values)}${'# The default of a setting.\n'.repeat(7_000)}`
  const applied = configMap({ data: { file: chart('first-chart') } })
  expect(fateOf(configMapKey, encodeObject({ ...applied, ...lastApplied(applied) }))).toBe('readable')
  const two = encodeObject(configMap({ data: { a: chart('first-chart'), b: chart('second-chart') } }))
  expect(['first-chart', 'second-chart'].map((name) => fateOf(configMapKey, two, name))).toEqual(['altered', 'sealed'])
})

it('seals the content of a custom resource whose kind is called Secret, and its applied copy', () => {
  const applied = { apiVersion: 'example.io/v1', kind: 'Secret', metadata, spec: { license: canary } }
  const value = JSON.stringify({ ...applied, ...lastApplied(applied) })
  expect(fateOf('/registry/example.io/secrets/shop/x', value)).toBe('sealed')
})

const script = base64(`#!/bin/sh\n${'echo starting\n'.repeat(10)}grep -q "PRIVATE KEY" tls.key\n`)
const [mixed, webKey] = [{ keys: [publicKey], d: keyPart }, privateKey].map((one) => base64(JSON.stringify(one)))
const inBytes = (text: string) => encodeObject(configMap({ binaryData: { file: base64(text) } }))

it.each([
  ['sealed', 'a public web key and another field d in base64', '/app/init', `keys: ${mixed}\n`, mixed],
  ['destroyed', 'a private web key in base64', '/app/init', `a: b\nkeys: ${webKey}\nnext: 1\n`, webKey],
  ['destroyed', 'a private web key in binaryData', configMapKey, inBytes(stringify(privateKey))],
  ['sealed', 'other bytes under a root that is named like Vault', '/keyvault-sync/auth/config', `\b\x01\x12${canary}`],
  ['sealed', 'the token of a service with a timestamp', '/shop/services/1', `{"update_time":1,"token":"${canary}"}`],
  [
    'destroyed',
    "APISIX's token under another root",
    '/gateway/routes/1',
    `{"update_time":1,"plugins":{"a":{"token":"${canary}"}}}`,
  ],
  ['sealed', 'base64 that mentions a private key', '/app/init', `userData: ${script}\n`, script],
  ['destroyed', 'a private key in base64', '/app/init', `userData: ${base64(pemOf())}\n`, base64(pemOf())],
  ['sealed', 'a setting under a root that is named like Vault', '/keyvault-sync/auth/config', canary],
  ['sealed', 'a text under /vault', '/vault/inventory/gold', canary],
  ['destroyed', "Vault's ciphertext under another root", '/my-vault/logical/a', `\0\0\0\x01\x02${canary}`],
  ['sealed', 'a password beside the word postgresql', '/shop/config', `{"db":"postgresql","password":"${canary}"}`],
  ['sealed', 'a text with the word postgresql', '/shop/config', `db = "postgresql"\nmode = "${canary}"`],
  ['destroyed', "Patroni's password", '/service/pg/config', `{"loop_wait":9,"postgresql":{"password":"${canary}"}}`],
  ['sealed', 'the token of another gateway', '/gateway/routes/1', `{"plugins":{"a":{"token":"${canary}"}}}`],
  ['sealed', 'a text under a root that is named like APISIX', '/apisix-docs/routes/readme', canary],
  ['destroyed', "APISIX's token", '/apisix/routes/1', `{"plugins":{"a":{"token":"${canary}"}}}`],
  ['destroyed', 'a Secret in protobuf within other bytes', '/backup/1', `\x01${encodeObject(secret)}`],
])('has %s %s', (fate, _, key, value, text = canary) => {
  expect(fateOf(key, value, text)).toBe(fate)
})
