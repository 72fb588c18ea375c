// @module-tag slow

import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { createRedactor } from '@/lib/applications'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { recogniseValue } from '@/lib/kubernetes/decode/recogniseValue'
import { credentialForms, fileForms, marker, textForms } from '../../support/generators/credentialForms'
import { protobufOf } from '../../support/generators/plantedCredentials'
import { seededRandom } from '../../support/generators/seededRandom'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { fingerprintKey, redactor, shown, stored } from '../../support/redactedText'

describe('a recognized credential', () => {
  it.each(textForms)('is the only part of %j that is replaced, also as a string in JSON', (form) => {
    const text = form.replace('%', 'Zq7k0x001Wv5mT')
    expect([shown(text), JSON.parse(shown({ file: text })).file]).toEqual([form, form])
  })

  it.each(Object.entries(fileForms))('is found by its position only in a file that is called %s', (name, form) => {
    const text = form.replace('%', 'Zq7k0x001Wv5mT')
    expect([shown(text, `/app/${name}`), JSON.parse(shown({ [name]: text }))[name]]).toEqual([form, form])
    expect(shown(text, '/app/table.txt')).toBe(text)
  })

  it.each([
    'auth_file = /etc/pgbouncer/userlist.txt\nexec pgbouncer "$CONFIG" "-v"\n',
    'echo "db:5432:*:shop:$PGPASSWORD" > ~/.pgpass',
    `echo "\\"$USER\\" \\"$PASSWORD\\"" > userlist.txt`,
    'auth_basic_user_file /etc/nginx/.htpasswd;\nhttps://shop.example/status\n',
  ])('is not found in %j, which only mentions such a file', (text) => {
    expect(shown(text)).toBe(text)
  })

  it.each([
    [{ headers: { Authorization: 'Bearer abc' } }, { headers: { Authorization: '%' } }],
    [{ env: [{ key: 'DB_PASSWORD', value: 'x' }] }, { env: [{ key: 'DB_PASSWORD', value: '%' }] }],
    [{ password: { value: 'abcdef' } }, { password: { value: '%' } }],
    [
      { passwords: ['abcdef', 'b'], password: 123, token_ttl: 3600 },
      { passwords: ['%', '%'], password: '%', token_ttl: 3600 },
    ],
    [{ args: ['--password=two words', '--token', 'x', '-v'] }, { args: ['--password=%', '--token', '%', '-v'] }],
    [{ secretAccessKey: '/k3JdX9aQ2mZp7LwB4nRt8Yc1VfH6sUe0GiOjK5x' }, { secretAccessKey: '%' }],
    [{ password: '$2a$10$N9qo8uLOickgx2ZMRZoMye' }, { password: '%' }],
    [
      { 'example.com/api-token': 'abc', tlsSecret: 'S3cr3t!' },
      { 'example.com/api-token': '%', tlsSecret: '%' },
    ],
    [{ message: 'probe failed: psql password=abc: exit 2' }, { message: 'probe failed: psql password=% exit 2' }],
    [
      { message: 'command "mongosh --password abc" timed out' },
      { message: 'command "mongosh --password %" timed out' },
    ],
    [{ message: 'EnvVar{Name:"API_KEY", Value:"abc"}' }, { message: 'EnvVar{Name:"API_KEY", Value:"%"}' }],
    [
      { ACCESS_TOKEN_SECRET: 'supersecret123', password: '/hunter2', tokens: 'abc\ndef\n', secretKey: 'minio123' },
      { ACCESS_TOKEN_SECRET: '%', password: '%', tokens: '%', secretKey: '%' },
    ],
    [
      { BASIC_AUTH: 'admin:abc', file: 'tokens:\n- abc\n- def\nport: 80' },
      { BASIC_AUTH: '%', file: 'tokens:\n- %\nport: 80' },
    ],
    [{ API_KEYS: '{"ci":"abc123"}' }, { API_KEYS: '{"ci":"%"}' }],
  ])('is replaced in %j', (value, expected) => {
    expect(JSON.parse(shown(value))).toEqual(expected)
  })

  it('is replaced in both of two fields with one name', () => {
    expect(shown('{"password":"a", "password":"b"}')).toBe('{"password":"%", "password":"%"}')
  })

  it.each(['/app/db/password', 'app/api-keys/stripe', '/secrets/db', '/app/tokens/service', '/app/signing_key'])(
    'is the value of %s',
    (key) => {
      expect([shown('abc def\n', key), shown(Uint8Array.of(0, 200, 3), key)]).toEqual(['%', '%'])
    },
  )

  it('stays if the default is turned off', () => {
    const redact = redactOf({ redact: { defaults: { credentials: false } } }, String)
    const without = createRedactor({ prefixes: [], fingerprintKey, redact })
    expect(shown({ password: 'a', url: 'redis://u:b@h' }, '/a', without)).toBe('{"password":"a","url":"redis://u:%@h"}')
  })
})

describe('a reference or a setting stays readable', () => {
  it.each([
    ['PASSWORD_FILE', '/run/secrets/db'],
    ['PASSWORD_FILE', 'db.txt'],
    ['secretName', 'db'],
    ['TOKEN_TTL', '86400'],
    ['DB_PASSWORD', '$(DB_PASSWORD)'],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a shell variable.
    ['DB_PASSWORD', '${DB_PASSWORD:-}'],
    ['DB_PASSWORD', '{{ .Values.password }}'],
    ['DB_PASSWORD', 'vault:secret/data/db#password'],
    ['DB_PASSWORD', ''],
    ['clientSecret', '$dex.github.clientSecret'],
    ['ALLOW_EMPTY_PASSWORD', 'yes'],
    ['GOOGLE_APPLICATION_CREDENTIALS', '/var/run/google/key.json'],
    ['existingSecret', 'shop-db'],
    ['passwordKey', 'postgres-password'],
    ['checksum/secret', '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08'],
    ['nginx.ingress.kubernetes.io/auth-secret', 'basic-auth'],
    ['password_encryption', 'scram-sha-256'],
    ['max_tokens', '4096'],
    ['tokenizer', 'whitespace'],
    ['image', 'ghcr.io/external-secrets/external-secrets:v0.9.1'],
    ['name', 'sk-learn-model-server'],
    ['arg', '--initial-cluster-token=etcd-cluster-1'],
    ['arg', 'docker login --password-stdin registry.example'],
    ['script', 'TOKEN=$(cat /var/run/token)\ntoken = read_token()\nsecret = os.environ["S"]'],
    ['message', 'failed to fetch token: serviceaccounts "web" not found'],
    ['message', 'secret: not found'],
    ['message', 'the flag --password is required'],
    ['SECRETS_BACKEND', 'vault'],
    ['token-service', 'tokens.shop:8080'],
    ['PWD', '/app'],
    ['PWD', '/workspace'],
    ['SORT_KEY', 'createdAt'],
    ['routing_key', 'orders.created'],
    ['SSH_PUBLIC_KEY', 'AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoq'],
    ['auth', 'oidc'],
    ['FETCH_CREDENTIALS', 'include'],
    ['script', 'curl -u "$USER:$PASSWORD" https://shop.example\nredis-cli -a $REDIS_PASSWORD ping'],
    ['file', 'imagePullSecrets:\n- regcred\napi_keys:\n- name: ci\n'],
  ])('%s: %j', (name, value) => {
    for (const object of [{ [name]: value }, { env: [{ name, value }] }].slice(0, name === 'message' ? 1 : 2))
      expect(JSON.parse(shown(object))).toEqual(object)
  })

  it('in labels, selectors and schemas', () => {
    const labels = { token: 'abc' }
    const pod = { metadata: { labels }, spec: { nodeSelector: labels, tolerations: [{ key: 'token', value: 'abc' }] } }
    const schema = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', spec: { password: 'a' } }
    const external = { spec: { data: [{ secretKey: 'username', remoteRef: { key: 'db', property: 'password' } }] } }
    for (const object of [pod, schema, external]) expect(JSON.parse(shown(object))).toEqual(object)
  })

  it.each(['/service/secrets/leader', '/services/token-service/a', '/app/token/ttl'])('under the key %s', (key) => {
    expect(shown('node1', key)).toBe('node1')
  })

  it('in all values of a recorded Kubernetes cluster', () => {
    const changed = readRecordedHistory().filter(
      ({ key, value }) => redactor.hideGuesses(redactor.subjectOf(key, value), value) !== null,
    )
    expect(changed.map(({ key }) => String(key)).filter((key) => !key.includes('/secrets/'))).toEqual([])
  })
})

describe('an object in protobuf', () => {
  const { container, data } = credentialForms(1)
  const metadata = { name: 'web', annotations: { applied: JSON.stringify({ container }) } }
  const objectIn = (value: Uint8Array) => recogniseValue(value).object

  it.each([
    ['Pod', { metadata, spec: { containers: [container, { ...container, name: 'token' }] } }],
    ['ConfigMap', { metadata, data }],
    ['ConfigMap', { metadata, data, binaryData: { password: Buffer.from(`${marker} bytes`).toString('base64') } }],
  ])('%s gets the placeholders that its JSON gets', (kind, object) => {
    const value = protobufOf('v1', kind, `k8s.io.api.core.v1.${kind}`, object)
    const key = `/registry/${kind.toLowerCase()}s/shop/web`
    const hidden = stored(value, key)
    expect(hidden.includes(marker)).toBe(false)
    expect(objectIn(hidden)).toEqual(objectIn(stored(objectIn(value), key)))
    expect(stored(hidden, key)).toEqual(hidden)
  })
})

it('replaces exactly the planted values of random YAML and JSON, and nothing on a second pass', () => {
  const random = seededRandom(150)
  const pick = <T>(list: readonly T[]) => list[Math.floor(random() * list.length)]
  const word = (letters: string) => Array.from({ length: 4 + random() * 20 }, () => pick([...letters])).join('')
  for (let round = 0; round < 2_000; round++) {
    const secret = `x${word('abcXYZ019_-+/=.!@%^*~é')}1`
    const name = pick(['password', 'db_password', 'apiKey', 'auth-token'])
    const quote = pick(['', '"', "'"])
    const yaml = `port: 80\n${word('abc')}:\n  ${name}: ${quote}${secret}${quote}\n  mode: fast\n`
    const json = JSON.stringify(parse(yaml), null, pick([0, 2]))
    for (const text of [yaml, json, JSON.stringify({ yaml, json })]) {
      expect(shown(text)).toBe(text.replaceAll(secret, '%'))
      expect(stored(stored(text))).toEqual(stored(text))
    }
  }
})
