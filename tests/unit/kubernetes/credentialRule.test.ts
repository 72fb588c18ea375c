// @module-tag slow

import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { createDescriber } from '@/lib/applications'
import { recogniseValue } from '@/lib/kubernetes/decode/recogniseValue'
import { withoutCredentials } from '@/lib/kubernetes/redact/credentials'
import { objectWith } from '../../support/generators/chartSettings'
import { protobufOf } from '../../support/generators/plantedCredentials'
import { seededRandom } from '../../support/generators/seededRandom'
import { fingerprintKey, shown, stored } from '../../support/redactedText'

const base64 = (text: string, encoding: BufferEncoding = 'utf8') => Buffer.from(text, encoding).toString('base64')
const keyOf = ({ kind }) => `/registry/${kind.toLowerCase()}s/shop/web`
const podWith = (container: object, annotations?: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', ...(annotations && { annotations }) },
  spec: { containers: [{ name: 'web', ...container }] },
})

/** What is stored of an object from the API server and from etcd, as JSON. Both must agree. */
function storedObject(object): string {
  const { apiVersion, kind, ...rest } = object
  const value = protobufOf(apiVersion, kind, `k8s.io.api.core.v1.${kind}`, rest)
  const objectIn = (bytes: Uint8Array) => recogniseValue(bytes).object
  const hidden = stored(value, keyOf(object))
  expect(objectIn(hidden)).toEqual(objectIn(stored(objectIn(value), keyOf(object))))
  expect(stored(hidden, keyOf(object))).toEqual(hidden)
  return JSON.stringify(objectIn(hidden))
}

/** Whether each place keeps the value. */
function keeps(name: string, value: string) {
  const inObject = (place: string, own = name) =>
    !storedObject(objectWith({ place, name: own, value })).includes('redacted, ')
  const inValue = (text: string | object, key?: string) => !String(stored(text, key)).includes('redacted, ')
  return {
    variable: inObject('env'),
    entry: inObject('configmap'),
    ...(!value.includes(' ') && { flag: inObject('flag', `--${name}`) }),
    json: inValue({ [name]: value }),
    yaml: inValue(stringify({ port: 80, [name]: value })),
    key: inValue(value, `/app/${name}`),
  }
}
const placesThat = (isKept: boolean, name: string, value: string) =>
  Object.entries(keeps(name, value)).flatMap(([place, kept]) => (kept === isKept ? place : []))

const credentials = [
  ...'SSHPASS ADMINPASS SMTPPASS STOREPASS DBPWD ROOTPW LDAP_BINDPW DB_PSW DB_PASSWORD_PROD JWT_KEY SALT'
    .split(' ')
    .map((name) => [name, 'marmalade']),
  ...'appKey fernetKey sharedKey JOINKEY SECRET webhookSecret TOKEN_PROD AUTH_STRIPE'
    .split(' ')
    .map((name) => [name, 'tango4711']),
  ...['$ZQ31ABC', '<Zq10abc>', '/Zq28/abc', '$HUNTER2x', '123456', '7', '-Xk29fPq8', '%Zq1x%', 'x'.repeat(20_000)].map(
    (value) => ['DB_PASSWORD', value],
  ),
  ['VAULT_SECRET_ID', 'c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41'],
  ['PASS_PHRASE', 'correct horse battery staple'],
  ['passWord', 'changeme'],
  ['PASS_DB', 'marmalade'],
  ['JWT_TOKEN_KEY', 'supersecretkey'],
  ['DB_PASSWORD_BACKEND', 'supersecret'],
  ['PAYOS_CHECKSUM_KEY', 'f3a91c07be5d48e2a6c4d09b7e1f5a28'],
  ['DIGEST_AUTH_PASSWORD', '123456'],
  ['DB_PASSWORD', 'SUPER_SECRET'],
  ['ALERT_WEBHOOK', 'https://hooks.example/hooks/catch/1234567/3bx9k2q/'],
  ['DB_PASSWORD_OLD', '123456'],
  ['JWT_SECRET', 'my-super-secret'],
  ['SECRET', 'my-super-secret'],
  ['SECRET_KEY_BASE', 'marmalade'],
  ['WEBHOOK_URL', 'https://chat.example/hooks/Xk29fPq81LmZr47TbVw03NcY'],
]
const settings = [
  ['MAX_OUTPUT_TOKENS', '4096'],
  ['max-num-batched-tokens', '16384'],
  ['TOKEN_EXPIRES_IN', '3600'],
  ['TOKEN_BUCKET_CAPACITY', '5000'],
  ['PASSWORD_HASHER', 'argon2'],
  ['PASSWORD_MIN_LENGTH', '128'],
  ['SECRET_ROTATION_SCHEDULE', '0 3 * * *'],
  ['MYSQL_ALLOW_EMPTY_PASSWORD', '1'],
  ['DB_PASSWORD', '$DB_ROOT_PASSWORD'],
  ['DB_PASSWORD', '<password>'],
  ['DB_PASSWORD', '/run/secrets/db'],
  ['KEYCLOAK_USER', 'keycloak'],
  ['AUTH_URL', 'https://login.example/c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41/oauth2'],
  ['WEBHOOK_URL', 'http://127.0.0.1:9090/-/reload'],
  ['PARTITION_KEY', 'tenant'],
  ['SESSION_COOKIE_NAME', 'shop_session'],
  ['author', 'Ada Lovelace'],
  ['Cookie', 'shop_session-id=x-readiness-probe'],
  ['sst_auth', 'backup:$(BACKUP_PASSWORD)'],
  ['SECRETS_REGION', 'eu-west-1'],
  ['TOKEN_SERVICE_HOST', 'token-service'],
  ['VAULT_SECRET_MOUNT', 'kv'],
  ['VAULT_SECRET_DB', 'secret/data/app/db'],
  ['PASSWORD_RESET_URL', '/accounts/reset'],
  ['PASSWORD_EXPIRY', '365'],
  ['sshAuthorizedKeys', 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoq'],
  ['AUTH0_DOMAIN', 'dev-x7k2p9qa.us.auth0.com'],
  ['auth.image.tag', '3f2a9c1'],
  ['KAFKA_SSL_CLIENT_AUTH', 'requested'],
  ['PRIMARY_KEY', 'id'],
  ['SSH_KEY_TYPE', 'ed25519'],
  ['PASSWORD_HASHERS', 'argon2,bcrypt'],
  ['BYPASS', 'admin'],
]

describe('a suspect name', () => {
  it.each(credentials)('%s seals %s in every place', (name, value) => {
    expect(placesThat(true, name, value)).toEqual([])
  })

  it.each(settings)('%s is cleared by %s in every place', (name, value) => {
    expect(placesThat(false, name, value)).toEqual([])
  })

  it.each([
    ['/secrets/prod/stripe', 'marmalade', '%'],
    ['/app/passwords/eu/prod/db', '123456', '%'],
    ['/secrets/prod/stripe', '{"live":"tango4711","mode":"fast"}', '{"live":"%","mode":"fast"}'],
    ['/auth/stripe', 'tango4711', '%'],
    ['/app/jwt/key', 'marmalade', '%'],
    ['/service/auth/initialize', '7311223344556677889', '7311223344556677889'],
    ['/service/auth/leader', 'postgresql0', 'postgresql0'],
    [
      '/app/a',
      'secrets:\n  db: marmalade\n  prod:\n    stripe: "tango4711"\n    mode: fast\nid: tango4711\n',
      'secrets:\n  db: %\n  prod:\n    stripe: "%"\n    mode: fast\nid: tango4711\n',
    ],
    ['/app/a', 'secrets:\n- name: tango4711\n  mount: data\n', 'secrets:\n- name: tango4711\n  mount: data\n'],
    ['/passwords/manager', 'changeme', '%'],
    ['/secrets/prod/backend', 'my-super-secret', '%'],
    ['/auth/stripe', '{"live":"tango4711"}', '{"live":"%"}'],
    ['/auth-service/election/694d77aa9e38260f', 'auth-7d9f8c6b5-x2k9q', 'auth-7d9f8c6b5-x2k9q'],
    ['/app/a', '{"imagePullSecrets":[{"password":"pear"}]}', '{"imagePullSecrets":[{"password":"%"}]}'],
    ['/app/a', '{"topology":{"password":"pear"}}', '{"topology":{"password":"%"}}'],
    ['/auth/mode', 'fast', 'fast'],
    ['/limits/tokens/acme', '50000', '50000'],
    ['/app/a', '{"secrets":{"prod":{"stripe":"tango4711"}}}', '{"secrets":{"prod":{"stripe":"%"}}}'],
    ['/app/a', '{"other":{"prod":{"stripe":"tango4711"}}}', '{"other":{"prod":{"stripe":"tango4711"}}}'],
  ])('can be a folder: %s with %s', (key, value, expected) => {
    expect(shown(value, key)).toBe(expected)
  })

  it('can refer to a Secret only in the field of an object', () => {
    const spec = { configSecret: 'shop-config', secret: 'shop-db' }
    expect(JSON.parse(shown({ apiVersion: 'shop.example/v1', kind: 'Shop', spec })).spec).toEqual(spec)
    expect(JSON.parse(shown(spec))).toEqual({ configSecret: '%', secret: '%' })
    const values = { client_secret: 'my-oauth-secret', JWT_SECRET: 'my-super-secret' }
    expect(shown({ apiVersion: 'shop.example/v1', kind: 'Shop', spec: values })).not.toContain('my-')
    expect(storedObject(podWith({}, { secret: 'my-hook-secret' }))).not.toContain('my-')
    const annotations = {
      'vault.hashicorp.com/agent-inject-secret-db': 'secret/data/app/db',
      'cert-manager.io/private-key-algorithm': 'ECDSA',
    }
    expect(storedObject(podWith({}, annotations))).not.toContain('redacted')
  })

  it('is quoted by a summary exactly if its value is stored', () => {
    const describer = createDescriber({ prefixes: [], fingerprintKey })
    for (const [name, value] of [...credentials, ...settings].filter(([, { length }]) => length < 50)) {
      const [previous, next] = [value, 'true'].map((one) => objectWith({ place: 'env', name, value: one }))
      const { summary } = describer.describe({
        op: 'put',
        key: Buffer.from(keyOf(next)),
        value: Buffer.from(JSON.stringify(next)),
        created: false,
        leaseId: 0n,
        // An earlier release has stored it in clear text.
        previous: Buffer.from(JSON.stringify(previous)),
        previousFingerprint: null,
      })
      const phrase = keeps(name, value).variable ? `: ${value} → true` : ' changed'
      expect(summary).toBe(`env ${name} of web${phrase}`)
    }
  })
})

describe('a command', () => {
  const commands = [
    'redis-cli -h cache -a % ping',
    'valkey-cli -a % ping',
    'mysqladmin ping -uroot -p%',
    'mariadb -p% shop',
    'sshpass -p % scp a b',
    '/opt/mssql-tools/bin/sqlcmd -U sa -P % -Q x',
    'mongosh -u root -p % --quiet',
    'docker login -u ci -p % registry.example',
    'ldapsearch -x -w % -b dc=shop',
    'curl -s -u admin:% https://shop.example',
    'etcdctl --user=root:% endpoint health',
    'kubectl create secret generic a --from-literal=stripe=%',
    'mc alias set s3 https://s3.example backup %',
    'rabbitmqctl add_user app %',
    'run --dbpwd % --verbose',
  ]
  const spellings = (words: string[]) => [
    words.join(' '),
    words.join(' \\\n  '),
    stringify({ command: words }),
    `command: [${words.join(', ')}]\n`,
    `hook failed: []string{${words.map((word) => JSON.stringify(word)).join(', ')}}`,
    JSON.stringify({ test: words }),
    JSON.stringify({ args: words.slice(1), command: words.slice(0, 1) }),
  ]

  it.each(commands)('%s loses only its password in any spelling', (command) => {
    for (const text of spellings(command.replace('%', 'marmalade').split(' ')))
      expect(shown(text)).toBe(text.replace('marmalade', '%'))
    const words = command
      .replace('%', 'two+words')
      .split(' ')
      .map((word) => word.replace('+', ' '))
    for (const container of [
      { livenessProbe: { handler: { exec: { command: words } } } },
      { command: words.slice(0, 1), args: words.slice(1) },
    ])
      expect(storedObject(podWith(container))).not.toMatch(/two|words/)
  })

  it.each([
    ...commands.map((one) => one.replace('%', '$(PW)')),
    'mongod --fork && mkdir -p data',
    'ls -a shop',
    'mongodump --out /backup; mkdir -p daily',
    'kubectl get deploy/ldap -w --timeout=60s',
    'wait -h mongodb -p 27017',
  ])('%s stays as it is', (command) => {
    for (const text of spellings(command.split(' '))) expect(shown(text)).toBe(text)
  })

  it.each([
    'kubectl set env deploy/web DB_PASSWORD=% --record=true',
    'kubectl patch deploy web --patch={"spec":{"env":[{"name":"DB_PASSWORD","value":"%"}]}} --record=true',
    'kubectl patch deploy web --patch={"spec": {"env": [{"value": "%", "name": "DB_PASSWORD"}]}} --record=true',
    'kubectl patch deploy web --patch={"spec":{"args":["--password","%"]}} --record=true',
    'kubectl patch deploy web --patch={spec: {env: [{name: DB_PASSWORD, value: %}]}} --record=true',
    'kubectl patch deploy web --type=json --patch=[{"op":"replace","path":"/spec/containers/0/env/1/value","value":"%"}]',
    'kubectl patch deploy web --patch=[{"op":"replace","path":"/spec/containers/0/command/2","value":"%"}]',
    'kubectl patch deploy web --patch=[{"op":"add","path":"/spec/containers/0/args/-","value":"--token=%"}]',
    `kubectl patch cm web --type=json --patch=[{"op": "add", "path": "/data/password", "value": "%"}] --record=true`,
  ])('in the annotation %s loses its password', (command) => {
    const pod = podWith({}, { 'kubernetes.io/change-cause': command.replace('%', 'marmalade') })
    expect(storedObject(pod)).not.toContain('marmalade')
    expect(JSON.parse(shown(pod, keyOf(pod))).metadata.annotations['kubernetes.io/change-cause']).toBe(command)
  })
})

describe('text in base64', () => {
  const file = `# Größe\n${'mode=fast\n'.repeat(20)}db.password=marmalade\n`

  it.each([
    [base64('postgres://shop:marmalade@db/shop'), '%'],
    [`echo ${base64(file)} | base64 -d`, 'echo % | base64 -d'],
    [`content: |\n  ${base64(file).replace(/.{76}/g, '$&\n  ')}\nmode: fast\n`, 'content: |\n  %\nmode: fast\n'],
    [base64(base64('redis-cli -a marmalade ping')), '%'],
  ])('is sealed in %j', (text, expected) => {
    expect([shown(text), JSON.parse(shown({ a: text })).a]).toEqual([expected, expected])
    expect(storedObject(objectWith({ place: 'env', name: 'A', value: text }))).toContain('redacted, ')
  })

  it.each([file, `\0\x01\xfe${file}`, 'pw=hunter2 #'])('is sealed in the binaryData %j', (text) => {
    const configMap = (content: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      binaryData: { 'app.properties': base64(content, 'latin1') },
    })
    expect(storedObject(configMap(text))).toContain('redacted, ')
    expect(storedObject(configMap(text.replace(/password|pw/, 'colour')))).not.toContain('redacted, ')
  })

  it('stays without a credential', () => {
    const text = base64('postgres://shop@db/shop?password_file=/run/db')
    expect(shown(text)).toBe(text)
  })
})

it.each([
  '<property>\n  <name>javax.jdo.option.ConnectionPassword</name>\n  <value>%</value>\n</property>',
  '<entry key="db.password">%</entry>',
  'https://shop.webhook.office.com/webhookb2/%',
  'postgres://shop:%@db/shop',
  'shop:%@tcp(db:3306)/shop',
  'https://shop.example/?password=%&mode=fast',
  'password = "%"\nport = 80',
])('neither the length nor the first characters exempt the credential in %j', (form) => {
  const passwords = [
    'a1'.repeat(258),
    'a1'.repeat(9_000),
    '12/marmalade',
    ...(form.includes('office') ? [] : ['$ZQ31ABC', '12#ab']),
  ]
  for (const password of passwords) expect(shown(form.replace('%', password))).toBe(form)
})

it.each([
  ['password: "%"', '-hunter-two'],
  ['kubectl set env deploy/web DB_PASSWORD=% MODE=fast --record=true', 'two words'],
  ['aws configure set aws_secret_access_key %\naws s3 ls', 'q7Zk2LmN9pXr4TvB8wYc'],
  ['[OUTPUT]\n    Splunk_Token %\n', '3f2b8c1e-9d4a-4b7e-8a21-6c5d0e9f1a37'],
  ['user bob insecure-password %\nfastcgi_pass php7:9000;\nunset db_password db_user\n', 'tango4711'],
  ['echo % | docker login -u ci --password-stdin', 'marmalade'],
  ['user app on >% ~* +@all', 'marmalade'],
  ['NEO4J_AUTH=%', 'neo4j/tango2'],
  ['https://api.telegram.org/bot%/sendMessage', '123456789:AAHq7Zk2LmN9pXr4TvB8wYc1HdF6gJs3KaE'],
  ['postgres://app:%@db/shop', 'SUPER_SECRET'],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a default value in Spring.
  ['password: ${DB_PASSWORD:%}', 's3cr3tPw9'],
  ['mysql -e "select 1; select 2" -p%', 'marmalade'],
])('%j does not keep %s', (form, password) => {
  expect(shown(form.replace('%', password))).toBe(form)
})

it("takes a number in JSON for a password only under a password's name", () => {
  const numbers = { DB_PASSWORD_PROD: 123456, passwordLength: 128, token: 123456 }
  expect(JSON.parse(shown(numbers))).toEqual({ ...numbers, DB_PASSWORD_PROD: '%' })
})

it.each([
  'https://shop.example:8443/users/ada@example.com',
  'http://localhost:8080/users/ada@example.com',
  'http://registry:4873/@shop/web',
  'http://api:8080/users?mail=ada@example.com',
])('a port is no password in %s', (url) => {
  expect(shown(url)).toBe(url)
})

it('recognizes the tokens of vendors under any name, but not the names that begin like them', () => {
  const random = seededRandom(3)
  const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789'
  const body = (length: number) => Array.from({ length }, () => letters[Math.floor(random() * 62)]).join('')
  for (const token of [
    `npm_${body(36)}`,
    `hf_${body(34)}`,
    `AIza${body(35)}`,
    `SG.${body(22)}.${body(43)}`,
    `whsec_${body(32)}`,
  ])
    expect(shown(`run ${token} now`)).toBe('run % now')
  for (const name of ['npm_config_userAgent_for_the_shop_build', 'hf_hub_download']) expect(shown(name)).toBe(name)
})

it('seals no name, label, selector or image that equals a password', () => {
  const pod = podWith({ image: 'web', env: [{ name: 'DB_PASSWORD', value: 'web' }] }, { owner: 'web' })
  Object.assign(pod.metadata, { labels: { app: 'web', password: 'web' } })
  expect(storedObject(pod).match(/redacted, /g)).toHaveLength(1)
})

it('removes from a note only what is evidently a credential, because a purge cannot be undone', () => {
  const note = 'Ran it with --session=3f2a9c1 and sortkey=created'
  expect(withoutCredentials(note)).toBe(note)
  expect(withoutCredentials('Used ghp_notARealTokenAtAll for redis://a:pear@db')).toBe('Used … for …')
})
