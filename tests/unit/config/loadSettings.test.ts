// @module-tag openssl

import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { localPath } from '@/lib/config/file/namedFile'
import { loadSettings } from '@/lib/config/loadSettings'
import { AppError } from '@/lib/core/errors'

let cwd = ''

beforeAll(() => {
  cwd = mkdtempSync(join(tmpdir(), 'etcdscope-config-'))
  for (const name of ['one', 'two']) {
    execFileSync(
      'openssl',
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`.split(
        ' ',
      ),
      { cwd, stdio: 'ignore' },
    )
  }
  writeFileSync(join(cwd, 'password'), 'from-a-file\n')
  writeFileSync(join(cwd, 'empty'), '\n')
})

afterAll(() => rmSync(cwd, { recursive: true, force: true }))

const load = (env: Record<string, string>) => loadSettings(env, { cwd })

/** Loads with the YAML text as ETCDSCOPE_CONFIG. */
function loadYaml(yaml: string, env: Record<string, string> = {}) {
  writeFileSync(join(cwd, 'scope.yaml'), yaml)
  return load({ ETCDSCOPE_CONFIG: 'scope.yaml', ...env })
}

function captureError(run: () => unknown): AppError {
  try {
    run()
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
  throw new Error('was accepted')
}

/** A configuration error is a single log line that ends with a full stop or a question mark. */
function expectOneLine(error: AppError) {
  expect(error.code).toBe('BAD_SETTING')
  expect(error.message).not.toContain('\n')
  expect(error.message).toMatch(/[.?]$/)
}

describe('an empty environment', () => {
  it('runs the demo on loopback, with the data in ./data', () => {
    expect(load({})).toMatchObject({
      demo: true,
      clusters: [],
      host: '127.0.0.1',
      port: 4380,
      portGiven: false,
      role: 'all',
      insecure: false,
      databaseUrl: `file:${join(cwd, 'data/etcdscope.db')}`,
      dataDir: join(cwd, 'data'),
    })
  })

  it('treats blank variables as unset', () => {
    expect(load({ ETCDCTL_ENDPOINTS: ' ', PORT: '', HOST: '', ETCDSCOPE_CONFIG: '' }).demo).toBe(true)
  })

  it('runs the demo with ETCDSCOPE_DEMO=1 even if a cluster is configured', () => {
    expect(load({ ETCDSCOPE_DEMO: '1', ETCDCTL_ENDPOINTS: 'etcd:2379' })).toMatchObject({ demo: true, clusters: [] })
  })
})

describe('etcdctl variables', () => {
  it.each([
    ['host:port', 'a:2379', {}, ['http://a:2379']],
    ['several, spaces around', 'a:2379, b:2379 ,,c:2379', {}, ['http://a:2379', 'http://b:2379', 'http://c:2379']],
    ['a URL', 'http://a:2379/', {}, ['http://a:2379']],
    ['IPv6', '[::1]:2379', {}, ['http://[::1]:2379']],
    ['https without files', 'https://a:2379', {}, ['https://a:2379']],
    ['host:port with a CA', 'a:2379', { ETCDCTL_CACERT: 'one.crt' }, ['https://a:2379']],
    ['the default port of the scheme', 'https://a:443', {}, ['https://a:443']],
    ['the same endpoint twice', 'a:2379,http://a:2379', {}, ['http://a:2379']],
  ])('parses endpoints: %s', (_name, endpoints, env, expected) => {
    const [cluster] = load({ ETCDCTL_ENDPOINTS: endpoints, ...env }).clusters
    expect(cluster?.endpoints).toEqual(expected)
    expect(cluster?.tls === null).toBe(expected[0]?.startsWith('http:'))
  })

  it('uses etcdctl’s default endpoint instead of the demo if only other variables are set', () => {
    const settings = load({ ETCDCTL_USER: 'root:secret' })
    expect(settings.demo).toBe(false)
    expect(settings.clusters[0]?.endpoints).toEqual(['http://127.0.0.1:2379'])
  })

  it.each([
    [{ ETCDCTL_USER: 'root:se:cret' }, { user: 'root', password: 'se:cret' }],
    [
      { ETCDCTL_USER: 'root', ETCDCTL_PASSWORD: ' spaced ' },
      { user: 'root', password: ' spaced ' },
    ],
    [{}, null],
  ])('parses the user and password %#', (env, auth) => {
    expect(load({ ETCDCTL_ENDPOINTS: 'a:2379', ...env }).clusters[0]?.auth).toEqual(auth)
  })

  it('reads the files for mutual TLS', () => {
    const [cluster] = load({
      ETCDCTL_ENDPOINTS: 'a:2379',
      ETCDCTL_CACERT: 'one.crt',
      ETCDCTL_CERT: 'two.crt',
      ETCDCTL_KEY: join(cwd, 'two.key'),
    }).clusters
    expect(cluster?.tls?.ca?.toString()).toContain('BEGIN CERTIFICATE')
    expect(cluster?.tls?.cert?.toString()).toContain('BEGIN CERTIFICATE')
    expect(cluster?.tls?.key?.toString()).toContain('PRIVATE KEY')
    expect(cluster?.tls?.insecureSkipVerify).toBe(false)
  })

  it('applies ETCDCTL_INSECURE_SKIP_TLS_VERIFY', () => {
    const env = { ETCDCTL_ENDPOINTS: 'a:2379', ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'true' }
    expect(load(env).clusters[0]).toMatchObject({ endpoints: ['https://a:2379'], tls: { insecureSkipVerify: true } })
  })

  it.each([
    'environment=production,region=eu-1',
    ' environment = production ; region: eu-1 ',
    'environment: production\nregion=eu-1\n',
  ])('parses ETCDSCOPE_LABELS=%j', (text) => {
    const [cluster] = load({ ETCDCTL_ENDPOINTS: 'a:2379', ETCDSCOPE_LABELS: text }).clusters
    expect(cluster?.labels).toEqual({ environment: 'production', region: 'eu-1' })
  })

  it('takes the cluster name from ETCDSCOPE_CLUSTER', () => {
    expect(load({ ETCDCTL_ENDPOINTS: 'a:2379', ETCDSCOPE_CLUSTER: 'prod-eu' }).clusters[0]?.name).toBe('prod-eu')
  })
})

describe('files in settings', () => {
  const certificate = () => new X509Certificate(readFileSync(join(cwd, 'one.crt')))
  const key = () => createPrivateKey(readFileSync(join(cwd, 'one.key')))
  const write = (name: string, content: string | Buffer) => writeFileSync(join(cwd, name), content)
  const withTls = (ca: string, cert = 'one.crt', own = 'one.key') =>
    load({ ETCDCTL_ENDPOINTS: 'a', ETCDCTL_CACERT: ca, ETCDCTL_CERT: cert, ETCDCTL_KEY: own }).clusters[0]?.tls

  it('converts DER, UTF-16 and base64 certificates and keys to PEM', () => {
    write('der.crt', certificate().raw)
    write('der.key', key().export({ type: 'sec1', format: 'der' }))
    write('utf16.crt', Buffer.from(`\ufeff${readFileSync(join(cwd, 'one.crt'), 'utf8')}`, 'utf16le'))
    write('base64.crt', readFileSync(join(cwd, 'one.crt')).toString('base64'))
    for (const ca of ['der.crt', 'utf16.crt', 'base64.crt']) {
      const tls = withTls(ca, 'der.crt', 'der.key')
      for (const pem of [tls?.ca, tls?.cert]) expect(new X509Certificate(pem ?? '').raw).toEqual(certificate().raw)
      expect(tls?.key?.toString()).toMatch(/^-----BEGIN PRIVATE KEY/)
    }
  })

  it('rejects swapped files, encrypted keys and pasted contents', () => {
    write('locked.key', key().export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' }))
    expect(() => withTls('one.crt', 'one.key', 'one.crt')).toThrow(
      /ETCDCTL_CERT points to one.key, which contains a private key/,
    )
    expect(() => withTls('one.crt', 'one.crt', 'two.crt')).toThrow(
      /ETCDCTL_KEY points to two.crt, which contains a certificate/,
    )
    expect(() => withTls('one.crt', 'one.crt', 'locked.key')).toThrow(/protected by a passphrase/)
    const pasted = readFileSync(join(cwd, 'one.key'), 'utf8')
    expect(captureError(() => withTls('one.crt', 'one.crt', pasted)).message).toBe(
      'ETCDCTL_KEY must be a file path, not the file contents. Save the contents to a file and use its path.',
    )
  })

  it('resolves quotes, home directories and file URLs in paths', () => {
    expect(localPath('~/a.crt', cwd, '/home/me')).toBe('/home/me/a.crt')
    expect(localPath('$HOME/a.crt', cwd, '/home/me')).toBe('/home/me/a.crt')
    expect(localPath('~', cwd, '/home/me')).toBe('/home/me')
    expect(localPath('"/etc/my certs/a.crt"', cwd)).toBe('/etc/my certs/a.crt')
    expect(localPath('file:///etc/a%20b.crt', cwd)).toBe('/etc/a b.crt')
    expect(localPath('file://certs/a.crt', cwd)).toBe(join(cwd, 'certs/a.crt'))
    expect(localPath('~other/a.crt', cwd)).toBe(join(cwd, '~other/a.crt'))
  })

  it('reads UTF-16 and rejects a Windows code page with its line', () => {
    const yaml = "clusters:\n  - { name: a, endpoints: a, auth: { user: viewer, password: 'Grüße 7' } }\n"
    write('typed.yaml', Buffer.from(`\ufeff${yaml}`, 'utf16le'))
    const settings = load({ ETCDSCOPE_CONFIG: '"typed.yaml"' })
    expect(settings.clusters[0]).toMatchObject({ endpoints: ['http://a:2379'], auth: { password: 'Grüße 7' } })
    write('typed.yaml', Buffer.from(yaml, 'latin1'))
    const error = captureError(() => load({ ETCDSCOPE_CONFIG: 'typed.yaml' }))
    expectOneLine(error)
    expect(error.message).toMatch(/^ETCDSCOPE_CONFIG points to typed\.yaml, which is not valid UTF-8 on line 2/)
  })
})

const secret = 'p4ssw0rd-never-shown'

describe('invalid variables', () => {
  it.each<[string, Record<string, string>, RegExp]>([
    ['ETCDCTL_ENDPOINTS', { ETCDCTL_ENDPOINTS: ',' }, /contains no endpoints/],
    ['ETCDSCOPE_EXTERNAL_URL', { ETCDSCOPE_EXTERNAL_URL: `https://me:${secret}@scope.example` }, /must be a URL/],
    ['ETCDSCOPE_EXTERNAL_URL', { ETCDSCOPE_EXTERNAL_URL: 'https://tools.example/api' }, /cannot have the path/],
    [
      'ETCDSCOPE_SECRET_KEY',
      { ETCDSCOPE_SECRET_KEY: secret },
      /requires keys of 32 bytes, .* "openssl rand -base64 32"/,
    ],
    ['ETCDSCOPE_SECRET_KEY', { ETCDSCOPE_SECRET_KEY: `${'ab'.repeat(32)} ${secret}` }, /but key 2 is not a valid key/],
    ['ETCDSCOPE_SECRET_KEY', { ETCDSCOPE_SECRET_KEY: 'a', ETCDSCOPE_SECRET_KEY_FILE: 'b' }, /are both set/],
    ['ETCDSCOPE_SECRET_KEY_FILE', { ETCDSCOPE_SECRET_KEY_FILE: 'password' }, /requires keys of 32 bytes/],
    ['ETCDSCOPE_TRUSTED_PROXIES', { ETCDSCOPE_TRUSTED_PROXIES: '10.0.0.1, nginx' }, /addresses or networks, such as/],
    ['ETCDCTL_ENDPOINTS', { ETCDCTL_ENDPOINTS: 'etcd:99999' }, /not host:port/],
    ['ETCDCTL_ENDPOINTS', { ETCDCTL_ENDPOINTS: 'http://etcd:2379/v3' }, /Remove everything after the port/],
    [
      'ETCDCTL_ENDPOINTS',
      { ETCDCTL_ENDPOINTS: 'unix:///run/etcd.sock' },
      /unix:\/\/ address\. .* Connect with a kubeconfig/,
    ],
    [
      'ETCDCTL_ENDPOINTS',
      { ETCDCTL_ENDPOINTS: `http://root:${secret}@etcd:2379` },
      /an endpoint that contains credentials/,
    ],
    ['ETCDCTL_ENDPOINTS', { ETCDCTL_ENDPOINTS: 'http://a:1,https://b:2' }, /mixes http and https/],
    ['ETCDCTL_ENDPOINTS', { ETCDCTL_ENDPOINTS: 'http://a:1', ETCDCTL_CACERT: 'one.crt' }, /uses http/],
    ['ETCDCTL_CACERT', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CACERT: 'nowhere.crt' }, /nowhere\.crt.*no such file/],
    ['ETCDCTL_CACERT', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CACERT: '.' }, /it is a directory/],
    ['ETCDCTL_CACERT', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CACERT: 'password' }, /does not contain a PEM certificate/],
    ['ETCDCTL_CERT', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CERT: 'one.crt' }, /without its key/],
    ['ETCDCTL_KEY', { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_KEY: 'one.key' }, /without its certificate/],
    [
      'ETCDCTL_KEY',
      { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CERT: 'one.crt', ETCDCTL_KEY: 'two.key' },
      /does not match the certificate/,
    ],
    ['ETCDCTL_USER', { ETCDCTL_USER: 'root' }, /without a password/],
    ['ETCDCTL_USER', { ETCDCTL_USER: `:${secret}` }, /no user/],
    ['ETCDCTL_PASSWORD', { ETCDCTL_PASSWORD: secret }, /without ETCDCTL_USER/],
    [
      'ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
      { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'maybe' },
      /1 or 0/,
    ],
    ['DATABASE_URL', { DATABASE_URL: `postgresql://me:${secret}@db` }, /must have the form postgresql:/],
    ['DATABASE_URL', { DATABASE_URL: `mysql://me:${secret}@db/scope` }, /must start with file:/],
    ['DATABASE_URL', { DATABASE_URL: 'file:' }, /must name a database file/],
    ['DATABASE_URL', { DATABASE_URL: 'file:./data/' }, /must name a database file/],
    ['DATABASE_URL', { DATABASE_URL: 'file:./a.db?mode=ro' }, /does not support parameters/],
    ['PORT', { PORT: 'http' }, /0 to 65535/],
    ['PORT', { PORT: '70000' }, /0 to 65535/],
    ['ETCDSCOPE_SIGN_IN', { ETCDSCOPE_SIGN_IN: '1', ETCDSCOPE_INSECURE: '1' }, /Unset one of them/],
    ['HOST', { HOST: 'a b' }, /not a host name/],
    ['ETCDSCOPE_ROLE', { ETCDSCOPE_ROLE: 'worker' }, /all, web or collector, not "worker"/],
    ['ETCDSCOPE_INSECURE', { ETCDSCOPE_INSECURE: 'perhaps' }, /1 or 0/],
    ['ETCDSCOPE_DEMO', { ETCDSCOPE_DEMO: '2' }, /1 or 0/],
    ['ETCDSCOPE_CLUSTER', { ETCDSCOPE_CLUSTER: 'a/b' }, /letters, digits/],
    ['ETCDSCOPE_LABELS', { ETCDCTL_ENDPOINTS: 'a', ETCDSCOPE_LABELS: 'production' }, /invalid label "production"/],
    ['ETCDSCOPE_CONFIG', { ETCDSCOPE_CONFIG: 'nowhere.yaml' }, /nowhere\.yaml, which cannot be read/],
  ])('rejects %s and names it in the message %#', (name, env, reason) => {
    const error = captureError(() => load(env))
    expectOneLine(error)
    expect(error.message).toContain(name)
    expect(error.message).toMatch(reason)
    expect(error.message).not.toContain(secret)
  })

  it.each(['127.0.0.1', '127.0.0.53', 'localhost', '::1', '[::1]'])('accepts the loopback address HOST=%s', (HOST) => {
    expect(load({ HOST }).host).toBe(HOST.replace(/[[\]]/g, ''))
  })

  it.each([
    [{}, false],
    [{ HOST: '127.0.0.2' }, false],
    [{ ETCDSCOPE_SIGN_IN: '1' }, true],
    [{ HOST: '0.0.0.0' }, true],
    [{ HOST: '::' }, true],
    [{ HOST: '192.168.1.10' }, true],
    [{ HOST: '127.example.com' }, true],
    [{ HOST: '0.0.0.0', ETCDSCOPE_INSECURE: '1' }, false],
  ])('decides for %j whether sign-in is required: %s', (env, signIn) => {
    expect(load(env).access.signIn).toBe(signIn)
  })
})

describe('the YAML file', () => {
  it('loads several clusters and applies defaults', () => {
    const settings = loadYaml(
      `
clusters:
  - name: prod
    endpoints: [a:2379, b:2379]
    tls: { caFile: one.crt, certFile: two.crt, keyFile: two.key, serverName: etcd.prod }
    auth: { user: scope, passwordFile: password }
    metricsUrls: [ "http://a:2381/metrics" ]
    intervals: { status: 2s, metrics: 10s, hash: 10m }
    kubernetesPrefixes: [ /registry/, /openshift.io ]
    labels: { environment: production, tier: 1, shared: true }
    redact:
      keyPrefixes: [ /app/tokens/ ]
      credentialConfigMaps: true
      paths: [ { resource: configmaps, path: "data['db.url']" }, { keyPrefix: /app/, path: '$.users[*].password' } ]
  - name: lab
    endpoints: [ "http://lab:2379" ]
    auth: { user: scope, passwordEnv: LAB_PASSWORD }
port: 9000
databaseUrl: file:./elsewhere/scope.db
role: collector
`,
      { LAB_PASSWORD: 'from-a-variable' },
    )
    expect(settings).toMatchObject({
      demo: false,
      port: 9000,
      portGiven: true,
      role: 'collector',
      dataDir: join(cwd, 'elsewhere'),
      clusters: [
        {
          name: 'prod',
          labels: { environment: 'production', tier: '1', shared: 'true' },
          endpoints: ['https://a:2379', 'https://b:2379'],
          tls: { serverName: 'etcd.prod' },
          auth: { user: 'scope', password: 'from-a-file' },
          metricsUrls: ['http://a:2381'],
          statusIntervalMs: 2000,
          metricsIntervalMs: 10_000,
          hashIntervalMs: 600_000,
          kubernetesPrefixes: ['/registry', '/openshift.io'],
          redact: {
            credentialConfigMaps: true,
            rules: [
              { typed: '/app/tokens/', resource: null, keyPrefix: 'app/tokens/', path: null },
              {
                typed: "configmaps: data['db.url']",
                resource: { name: 'configmaps', group: null },
                keyPrefix: null,
                path: ['data', 'db.url'],
              },
              {
                typed: '/app/: $.users[*].password',
                resource: null,
                keyPrefix: 'app/',
                path: ['users', { every: true }, 'password'],
              },
            ],
          },
        },
        {
          name: 'lab',
          tls: null,
          auth: { user: 'scope', password: 'from-a-variable' },
          statusIntervalMs: 1000,
          metricsIntervalMs: 5000,
          kubernetesPrefixes: ['/registry'],
        },
      ],
    })
  })

  it('loads alert rules with their locations, and the evaluation interval', () => {
    const { alerts } = loadYaml(`${cluster('')}alerts:\n  interval: 2s\n  rules:\n    - ${alarmRule}\n`)
    expect(alerts.intervalMs).toBe(2_000)
    expect(alerts.rules).toMatchObject([
      { at: 'scope.yaml line 7 column 7, alerts.rules[0]', rule: { name: 'A', enabled: true, missingData: 'resolve' } },
    ])
    expect(loadYaml(cluster('')).alerts).toMatchObject({ intervalMs: 5_000, rules: [] })
  })

  it('loads channels with their secrets and the allowed targets', () => {
    const channels = `${cluster('')}alerts:
  allowTargets: [ 10.0.0.0/8, am.internal ]
  caFile: one.crt
  externalUrl: https://scope.example/
  channels:
    - { name: hook, target: { kind: webhook, url: "https://a.example", secretFile: password } }
    - { name: slack, target: { kind: slack, urlEnv: SLACK_URL }, minSeverity: critical }
`
    const { notify } = loadYaml(channels, { SLACK_URL: 'https://hooks.example/T/B/x' }).alerts
    expect(notify).toMatchObject({
      allowPrivateTargets: false,
      allowTargets: ['10.0.0.0/8', 'am.internal'],
      ca: expect.stringContaining('BEGIN CERTIFICATE'),
      externalUrl: 'https://scope.example',
      channels: [
        { name: 'hook', target: { kind: 'webhook', url: 'https://a.example', secret: 'from-a-file' }, enabled: true },
        { name: 'slack', target: { kind: 'slack', url: 'https://hooks.example/T/B/x' }, minSeverity: 'critical' },
      ],
    })
    expect(loadYaml(cluster('')).alerts.notify).toEqual({
      channels: [],
      allowPrivateTargets: false,
      allowTargets: [],
      ca: null,
      externalUrl: 'http://127.0.0.1:4380',
    })
    expect(load({ ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1', PORT: '9000' }).alerts.notify).toMatchObject({
      allowPrivateTargets: true,
      externalUrl: 'http://127.0.0.1:9000',
    })
    expect(load({ PORT: '0', ETCDSCOPE_ROLE: 'collector' }).alerts.notify.externalUrl).toBe('http://127.0.0.1:4380')
    expect(load({ HOST: '0.0.0.0' }).alerts.notify.externalUrl).toBe('http://localhost:4380')
  })

  it('loads external URLs and trusted proxies', () => {
    const both = `externalUrl: scope.example\ntrustedProxies: [10.0.0.0/8, "::1"]\n${cluster('')}`
    const settings = loadYaml(both)
    expect(settings).toMatchObject({
      externalUrls: ['https://scope.example'],
      trustedProxies: ['10.0.0.0/8', '::1'],
      access: { signIn: true },
      alerts: { notify: { externalUrl: 'https://scope.example' } },
    })
    const env = { ETCDSCOPE_EXTERNAL_URL: 'http://scope:80/, https://b.example:8443', ETCDSCOPE_TRUSTED_PROXIES: '::1' }
    expect(loadYaml(both, env)).toMatchObject({
      externalUrls: ['http://scope', 'https://b.example:8443'],
      trustedProxies: ['::1'],
    })
    const linked = `${cluster('')}alerts: { externalUrl: "https://links.example/scope" }\n`
    expect(loadYaml(linked, { ETCDSCOPE_INSECURE: '1' }).externalUrls).toEqual(['https://links.example/scope'])
    expect(loadYaml(linked).externalUrls).toEqual([])
    expect(load({})).toMatchObject({ externalUrls: [], trustedProxies: [], access: { signIn: false } })
  })

  it('loads secret keys in base64 or hex, inline or from a file', () => {
    const [one, two] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)]
    writeFileSync(join(cwd, 'secret.keys'), `${one.toString('base64')}\n${two.toString('hex')}\n`)
    writeFileSync(join(cwd, 'channels.key'), one)
    const keysOf = (env: Record<string, string>) => load(env).secretKeys.map((key) => Buffer.from(key))
    expect(keysOf({})).toEqual([])
    expect(keysOf({ ETCDSCOPE_SECRET_KEY: two.toString('base64') })).toEqual([two])
    expect(keysOf({ ETCDSCOPE_SECRET_KEY_FILE: 'secret.keys' })).toEqual([one, two])
    expect(keysOf({ ETCDSCOPE_SECRET_KEY_FILE: 'channels.key' })).toEqual([one])
    expect(loadYaml(`${cluster('')}secretKeyFile: secret.keys\n`).secretKeys).toHaveLength(2)
  })

  it('gives an omitted class its default period', () => {
    const yaml = 'clusters: [{ name: a, endpoints: [a:1], retention: { status: forever, maxDatabaseSize: 1GiB } }]'
    expect(loadYaml(yaml).clusters[0].retention).toMatchObject({
      heartbeatsMs: 7 * 86_400_000,
      statusMs: null,
      configurationMs: null,
    })
  })

  it.each([
    ['keep: 180d', 180, undefined],
    ['keep: 7d', 7, undefined],
    ['keep: 180d, keepAuthors: 30d', 180, 30],
    ['keepAuthors: 30d', 30, 30],
    ['keepAuthors: 400d', 90, 400],
  ])('keeps requests and authors under audit: { %s } for %s and %s days', (audit, requestDays, authorDays) => {
    const { keepMs, keepAuthorsMs } = loadYaml(`clusters: [{ name: a, endpoints: [a:1], audit: { ${audit} } }]`)
      .clusters[0].audit
    expect([keepMs, keepAuthorsMs].map((ms) => ms && ms / 86_400_000)).toEqual([requestDays, authorDays])
  })

  it('loads the default retention policy and a cluster’s own', () => {
    const common = 'retention: { heartbeats: 7d, status: 4w, maxDatabaseSize: 20GiB }\n'
    const own = 'clusters: [{ name: a, endpoints: [a:1] }, { name: b, endpoints: [b:1], retention: { events: 12h } }]\n'
    const [a, b] = loadYaml(common + own).clusters
    const dayMs = 86_400_000
    const forEver = {
      heartbeatsMs: null,
      eventsMs: null,
      statusMs: null,
      configurationMs: null,
      maxDatabaseBytes: null,
    }
    expect(a?.retention).toEqual({
      ...forEver,
      heartbeatsMs: 7 * dayMs,
      eventsMs: 30 * dayMs,
      omitted: ['events'],
      statusMs: 28 * dayMs,
      maxDatabaseBytes: 20 * 2 ** 30,
    })
    expect(b?.retention).toEqual({
      ...forEver,
      heartbeatsMs: 7 * dayMs,
      eventsMs: dayMs / 2,
      statusMs: 90 * dayMs,
      omitted: ['heartbeats', 'status'],
    })
  })

  it('loads the identity provider and group roles from the file or the environment', () => {
    const groups = 'groups: [{ group: ops, role: admin }, { group: "*", role: viewer, clusters: [a] }]'
    const oidc = 'oidc: { issuer: https://login.example/realm, clientId: scope, clientSecretEnv: CLIENT }'
    const fromFile = loadYaml(`${cluster('')}access: { ${oidc}, ${groups} }\n`, { CLIENT: secret }).access
    expect(fromFile).toMatchObject({
      signIn: true,
      oidc: { name: 'login.example', clientSecret: secret, groupsClaim: 'groups' },
      groups: [
        { group: 'ops', role: 'admin', clusters: null },
        { group: '*', role: 'viewer', clusters: ['a'], namespaces: null },
      ],
    })
    const env = {
      ETCDSCOPE_OIDC_ISSUER: 'https://login.example/realm',
      ETCDSCOPE_OIDC_CLIENT_ID: 'scope',
      ETCDSCOPE_ADMIN_GROUPS: 'ops, leads',
    }
    const { access } = load(env)
    expect(access.oidc).toMatchObject({ issuer: env.ETCDSCOPE_OIDC_ISSUER, clientId: 'scope', clientSecret: null })
    expect(access.groups.map(({ group, role }) => [group, role])).toEqual([
      ['ops', 'admin'],
      ['leads', 'admin'],
    ])
  })

  it('parses durations and sizes in several formats', () => {
    const own = "intervals: { status: 1 s, hash: '1h30m' }, retention: { events: 2 days, maxDatabaseSize: 50 GB }"
    const [cluster] = loadYaml(
      `clusters: [{ name: a, endpoints: [a:1], ${own} }]\nalerts: { interval: PT5S }\n`,
    ).clusters
    expect(cluster).toMatchObject({
      statusIntervalMs: 1000,
      hashIntervalMs: 5_400_000,
      retention: { eventsMs: 2 * 86_400_000, maxDatabaseBytes: 50e9 },
    })
  })

  it('supports anchors and merge keys', () => {
    const { clusters } = loadYaml(
      'clusters:\n  - &a { name: a, endpoints: "a;b", intervals: { status: 2s } }\n  - { <<: *a, name: b }\n',
    )
    expect(clusters).toMatchObject([
      { name: 'a', endpoints: ['http://a:2379', 'http://b:2379'], statusIntervalMs: 2000 },
      { name: 'b', endpoints: ['http://a:2379', 'http://b:2379'], statusIntervalMs: 2000 },
    ])
  })

  it('gives the environment precedence over the file', () => {
    const yaml = 'clusters: [{ name: a, endpoints: [a:1] }]\nport: 9000\nrole: web\n'
    expect(loadYaml(yaml, { PORT: '9001', ETCDSCOPE_ROLE: 'all' })).toMatchObject({ port: 9001, role: 'all' })
  })

  const alarmRule =
    "{ name: A, comparison: '>', measure: { kind: state, state: alarm }, thresholds: [ { severity: info, value: 0 } ] }"
  const mailChannel = '{ name: mail, target: { kind: email, host: m.example, from: a@b.org, to: [ c@d.org ] } }'
  const cluster = (more: string) => `clusters:\n  - name: prod\n    endpoints: [ "a:2379" ]\n${more}`

  it.each<[string, string, RegExp]>([
    ['broken YAML', 'clusters: [\n', /^scope\.yaml line \d+ column \d+ is not valid YAML/],
    ['a tab', 'clusters:\n\t- name: a\n', /^scope\.yaml line 2 column \d+ is not valid YAML/],
    ['an empty file', '', /^scope\.yaml must be a mapping/],
    ['no clusters', 'port: 1\n', /scope\.yaml, clusters is missing/],
    [
      'an age without its unit',
      'clusters: [{ name: a, endpoints: [a:1] }]\nretention: { heartbeats: 7 }\n',
      /retention\.heartbeats has no unit: use/,
    ],
    [
      'an age below an hour',
      'clusters: [{ name: a, endpoints: [a:1] }]\nretention: { heartbeats: 30m }\n',
      /line 2 column \d+, retention\.heartbeats must be a duration from 1h to 100y/,
    ],
    [
      'a size below the minimum',
      'clusters: [{ name: a, endpoints: [a:1], retention: { maxDatabaseSize: 1MiB } }]\n',
      /clusters\[0\]\.retention\.maxDatabaseSize must be a size of at least 16MiB/,
    ],
    [
      'an unknown retention class',
      'clusters: [{ name: a, endpoints: [a:1] }]\nretention: { heartbeat: 7d }\n',
      /retention\.heartbeat is not a known setting\. Did you mean heartbeats\?/,
    ],
    ['a list that was cut off', 'clusters:\n', /line 1 column 10, clusters must be a list/],
    ['a string for clusters', 'clusters: prod\n', /clusters must be a list/],
    ['a missing name', 'clusters:\n  - endpoints: [a:1]\n', /line 2 column 5, clusters\[0\]\.name is missing/],
    [
      'a mistyped key',
      cluster('    endpoint: a:1\n'),
      /line 4 column 15, clusters\[0\]\.endpoint is not a known setting\. Did you mean endpoints\?/,
    ],
    [
      'a mistyped key in tls',
      cluster('    tls: { cafile: a }\n'),
      /clusters\[0\]\.tls\.cafile is not a known setting\. Did you mean caFile\?/,
    ],
    ['an unknown key', cluster('    colour: red\n'), /colour is not a known setting\. Valid keys: name, endpoints/],
    ['an unknown key of audit', cluster('    audit: { colour: red }\n'), /Valid keys: logFile, keep/],
    [
      'a cluster key in the tls section of the server',
      `${cluster('')}tls: { certFile: a, keyFile: b, serverName: c }\n`,
      /Valid keys: certFile, keyFile\./,
    ],
    ['an unknown top key', `${cluster('')}prot: 1\n`, /prot is not a known setting\. Did you mean port\?/],
    [
      'the same name twice',
      `${cluster('')}  - name: prod\n    endpoints: [ "b:1" ]\n`,
      /clusters\[1\]\.name repeats the name "prod"/,
    ],
    ['the same key twice', 'clusters: []\nclusters: []\n', /line 2 .*duplicate key/],
    ['a duration without unit', cluster('    intervals: { status: 5 }\n'), /intervals\.status has no unit: use/],
    ['a duration in words', cluster('    intervals: { status: often }\n'), /intervals\.status must be a duration/],
    [
      'a duration out of bounds',
      cluster('    intervals: { status: 1ms }\n'),
      /intervals\.status must be between 100ms and 60000ms/,
    ],
    [
      'two passwords',
      cluster(`    auth: { user: a, password: ${secret}, passwordEnv: B }\n`),
      /auth needs exactly one of/,
    ],
    ['no password', cluster('    auth: { user: a }\n'), /auth needs exactly one of/],
    [
      'an unset variable',
      cluster('    auth: { user: a, passwordEnv: NOT_SET_AT_ALL }\n'),
      /NOT_SET_AT_ALL, which is not set/,
    ],
    ['an empty password file', cluster('    auth: { user: a, passwordFile: empty }\n'), /points to an empty file/],
    [
      'a password that is a list',
      cluster(`    auth: { user: a, password: [${secret}] }\n`),
      /auth\.password must be a string/,
    ],
    [
      'a missing CA',
      cluster('    tls: { caFile: nowhere.crt }\n'),
      /line 4 column 20, clusters\[0\]\.tls\.caFile points to nowhere\.crt.*no such file/,
    ],
    [
      'a bad endpoint',
      'clusters:\n  - name: a\n    endpoints: [etcd/x]\n',
      /clusters\[0\]\.endpoints has "etcd\/x" with a path or query/,
    ],
    ['a text that begins with %', `${cluster('')}host: %x\n`, /line 4 column 7 is not valid YAML: .* must be quoted/],
    [
      'a password that begins with *',
      cluster(`    auth: { user: a, password: *${secret} }\n`),
      /line 4 .*Quote strings/,
    ],
    ['a non-breaking space', 'clusters:\n\u00a0\u00a0- name: a\n', /line 2 .*: the line contains a non-breaking/],
    [
      'a fence copied from a chat',
      '```yaml\nclusters: []\n```\n',
      /line 1 is not valid YAML: remove the Markdown code fence/,
    ],
    ['a second document', `${cluster('')}---\nport: 1\n`, /line 4 .*a second document \(---\) begins here/],
    [
      'a name that is a number',
      'clusters: [{ name: 1.10, endpoints: [a] }]\n',
      /name must be a string\. Put it in quotes/,
    ],
    [
      'discoverySrv together with endpoints',
      cluster('    discoverySrv: example.org\n'),
      /discoverySrv and endpoints are mutually exclusive/,
    ],
    ['a bad metrics URL', cluster('    metricsUrls: [ "ftp://a" ]\n'), /metricsUrls\[0\] needs an http or https URL/],
    [
      'tls with http',
      'clusters:\n  - name: a\n    endpoints: [ "http://a:1" ]\n    tls: {}\n',
      /tls is set although the endpoints use http/,
    ],
    [
      'an invalid field path',
      cluster('    redact: { paths: [ { resource: configmaps, path: data..x } ] }\n'),
      /redact\.paths\[0\]\.path is not a valid path/,
    ],
    [
      'a star inside a prefix',
      cluster('    redact: { keyPrefixes: [ /app/, /app/*/token ] }\n'),
      /line 4 column \d+, clusters\[0\]\.redact\.keyPrefixes\[1\] is not a valid prefix\. Use a form such as \/app\/tokens\//,
    ],
    [
      'an object in place of its kind',
      cluster('    redact: { resources: [ secret/db ] }\n'),
      /redact\.resources\[0\] is not a valid kind\. Use a form such as Token, tokens\.example\.io/,
    ],
    [
      'a field path without a resource or prefix',
      cluster('    redact: { paths: [ { path: data.x } ] }\n'),
      /redact\.paths\[0\] needs exactly one of resource and keyPrefix/,
    ],
    [
      'an evaluation interval out of bounds',
      `${cluster('')}alerts: { interval: 1ms }\n`,
      /alerts\.interval must be between 500ms and/,
    ],
    [
      'an unknown key of alerts',
      `${cluster('')}alerts: { rule: [] }\n`,
      /rule is not a known setting\. Did you mean rules\?/,
    ],
    [
      'a rule without thresholds',
      `${cluster('')}alerts: { rules: [ { name: A, comparison: '>', measure: { kind: state, state: alarm } } ] }\n`,
      /line 4 column \d+, alerts\.rules\[0\]\.thresholds is missing/,
    ],
    [
      'a mistyped key of a rule',
      `${cluster('')}alerts: { rules: [ ${alarmRule.replace(/}$/, ', label: {} }')} ] }\n`,
      /alerts\.rules\[0\]\.label is not a known setting\. Did you mean labels\?/,
    ],
    [
      'a rule with an unknown state',
      `${cluster('')}alerts: { rules: [ ${alarmRule.replace('state: alarm', 'state: alarms')} ] }\n`,
      /alerts\.rules\[0\]\.measure\.state must be one of/,
    ],
    [
      'a duplicate rule name',
      `${cluster('')}alerts: { rules: [ ${alarmRule}, ${alarmRule} ] }\n`,
      /alerts\.rules\[1\]\.name repeats the name "A"/,
    ],
    [
      'an unknown channel kind',
      `${cluster('')}alerts: { channels: [ { name: a, target: { kind: pigeon } } ] }\n`,
      /alerts\.channels\[0\]\.target\.kind/,
    ],
    [
      'a mistyped key of a channel',
      `${cluster('')}alerts: { channels: [ { name: a, target: { kind: slack, url: "https://s.example" }, minSeverty: info } ] }\n`,
      /alerts\.channels\[0\]\.minSeverty is not a known setting\. Did you mean minSeverity\?/,
    ],
    [
      'a secret with two sources',
      `${cluster('')}alerts: { channels: [ { name: a, target: { kind: slack, url: "https://s.example/hunter2", urlEnv: X } } ] }\n`,
      /alerts\.channels\[0\]\.target must set only one of url and urlEnv/,
    ],
    [
      'a secret in an unset variable',
      `${cluster('')}alerts: { channels: [ { name: a, target: { kind: slack, urlEnv: NOT_SET } } ] }\n`,
      /target\.urlEnv refers to the environment variable NOT_SET, which is not set/,
    ],
    [
      'a channel without its secret',
      `${cluster('')}alerts: { channels: [ { name: a, target: { kind: pagerduty } } ] }\n`,
      /alerts\.channels\[0\]\.target\.routingKey is missing/,
    ],
    [
      'an invalid CA file for receivers',
      `${cluster('')}alerts: { caFile: password }\n`,
      /alerts\.caFile points to password, which does not contain a PEM certificate/,
    ],
    [
      'a duplicate channel name',
      `${cluster('')}alerts: { channels: [ ${mailChannel}, ${mailChannel} ] }\n`,
      /alerts\.channels\[1\]\.name repeats the name "mail"/,
    ],
    ['an unknown role', `${cluster('')}role: boss\n`, /role must be one of all, web, collector/],
    ['a port out of range', `${cluster('')}port: 99999\n`, /port must be at most 65535/],
    ['an invalid host', `${cluster('')}host: a b\n`, /host is not a host name/],
    [
      'a session lifetime out of bounds',
      `${cluster('')}access: { sessions: { idle: 1s } }\n`,
      /access\.sessions\.idle must be between/,
    ],
    [
      'an identity provider without group roles',
      `${cluster('')}access: { oidc: { issuer: https://login.example, clientId: scope } }\n`,
      /access\.oidc\.issuer is set, but no group has access/,
    ],
    [
      'an identity header without trusted proxies',
      `${cluster('')}access: { proxyIdentity: { userHeader: Remote-User }, groups: [{ group: '*', role: viewer }] }\n`,
      /access\.proxyIdentity requires trustedProxies/,
    ],
    [
      'a provider without TLS',
      `${cluster('')}access: { oidc: { issuer: http://login.example, clientId: scope } }\n`,
      /access\.oidc\.issuer must begin with https/,
    ],
    [
      'an invalid database URL',
      `${cluster('')}databaseUrl: postgresql://a:${secret}@b/\n`,
      /databaseUrl must have the form postgresql:/,
    ],
  ])('rejects %s and reports its location', (_name, yaml, reason) => {
    const error = captureError(() => loadYaml(yaml))
    expectOneLine(error)
    expect(error.message).toMatch(reason)
    expect(error.message).not.toContain(secret)
  })

  it('rejects clusters in both the file and ETCDCTL_ENDPOINTS', () => {
    const error = captureError(() => loadYaml(cluster(''), { ETCDCTL_ENDPOINTS: 'a:1' }))
    expectOneLine(error)
    expect(error.message).toContain('both define clusters')
  })
})

describe('API server settings', () => {
  const file = (name: string, content: object | string) =>
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content))
  const kubeconfig = (more: object = {}) => ({
    'current-context': 'prod',
    clusters: [{ name: 'one', cluster: { server: 'https://10.0.0.1:6443' } }],
    contexts: [
      { name: 'prod', context: { cluster: 'one', user: 'me' } },
      { name: 'lost', context: { cluster: 'two', user: 'me' } },
      { name: 'nobody', context: { cluster: 'one', user: 'you' } },
    ],
    users: [{ name: 'me', user: { token: 'c4n4ry' } }],
    ...more,
  })

  it('defines a cluster without etcd from a kubeconfig', () => {
    file('kube', kubeconfig())
    const settings = load({ ETCDSCOPE_KUBECONFIG: 'kube', ETCDSCOPE_CLUSTER: 'managed' })
    expect(settings.demo).toBe(false)
    expect(settings.clusters).toMatchObject([
      { name: 'managed', endpoints: [], kubernetes: { kubeconfig: join(cwd, 'kube'), context: null } },
    ])
  })

  it('combines a kubeconfig and etcd endpoints into one cluster', () => {
    file('kube', kubeconfig())
    const { clusters } = load({
      ETCDSCOPE_KUBECONFIG: join(cwd, 'kube'),
      ETCDSCOPE_KUBE_CONTEXT: 'prod',
      ETCDCTL_ENDPOINTS: 'a:2379',
    })
    expect(clusters).toMatchObject([{ endpoints: ['http://a:2379'], kubernetes: { context: 'prod' } }])
  })

  it('accepts a list of kubeconfigs, and a path or URL that contains a colon', () => {
    for (const name of ['kube', 'arn:aws']) file(name, kubeconfig())
    const pathsOf = (list: string) => load({ ETCDSCOPE_KUBECONFIG: list }).clusters[0]?.kubernetes?.kubeconfig
    expect(pathsOf('missing::kube')).toBe(`${join(cwd, 'missing')}:${join(cwd, 'kube')}`)
    expect(pathsOf('arn:aws')).toBe(join(cwd, 'arn:aws'))
    expect(pathsOf(`file://${join(cwd, 'kube')}`)).toBe(join(cwd, 'kube'))
  })

  it('ignores KUBECONFIG and the home directory', () => {
    expect(load({ KUBECONFIG: 'kube', HOME: cwd, KUBERNETES_SERVICE_HOST: '10.0.0.1' })).toMatchObject({
      demo: true,
      clusters: [],
    })
  })

  it('accepts a kubeconfig instead of endpoints, relative to the YAML file', () => {
    file('kube', kubeconfig())
    const { clusters } = loadYaml('clusters:\n  - name: a\n    kubernetes: { kubeconfig: kube, context: prod }\n')
    expect(clusters).toMatchObject([{ endpoints: [], kubernetes: { kubeconfig: join(cwd, 'kube'), context: 'prod' } }])
  })

  it.each([
    ['a missing file', { ETCDSCOPE_KUBECONFIG: 'missing' }, /ETCDSCOPE_KUBECONFIG points to missing.*no such file/],
    [
      'invalid YAML',
      { ETCDSCOPE_KUBECONFIG: 'broken' },
      /ETCDSCOPE_KUBECONFIG points to broken, which is not valid YAML/,
    ],
    [
      'a file that is not a kubeconfig',
      { ETCDSCOPE_KUBECONFIG: 'other' },
      /ETCDSCOPE_KUBECONFIG points to other, which is not a valid kubeconfig/,
    ],
    [
      'a missing current context',
      { ETCDSCOPE_KUBECONFIG: 'undecided' },
      /no current-context\. Set ETCDSCOPE_KUBE_CONTEXT/,
    ],
    [
      'a mistyped context',
      { ETCDSCOPE_KUBECONFIG: 'kube', ETCDSCOPE_KUBE_CONTEXT: 'prd' },
      /ETCDSCOPE_KUBE_CONTEXT selects the context prd, .* Did you mean prod\?/,
    ],
    [
      'an undefined cluster',
      { ETCDSCOPE_KUBECONFIG: 'kube', ETCDSCOPE_KUBE_CONTEXT: 'lost' },
      /context lost in kube refers to the cluster two, which is not defined in kube/,
    ],
    [
      'an undefined user',
      { ETCDSCOPE_KUBECONFIG: 'kube', ETCDSCOPE_KUBE_CONTEXT: 'nobody' },
      /context nobody in kube refers to the user you, which is not defined in kube/,
    ],
    ['an invalid server', { ETCDSCOPE_KUBECONFIG: 'plain' }, /cluster one in plain has no http or https URL/],
    [
      'a context without a kubeconfig',
      { ETCDSCOPE_KUBE_CONTEXT: 'prod' },
      /ETCDSCOPE_KUBE_CONTEXT needs ETCDSCOPE_KUBECONFIG/,
    ],
    [
      'in-cluster access outside a Pod',
      { ETCDSCOPE_IN_CLUSTER: '1' },
      /ETCDSCOPE_IN_CLUSTER is set, but etcdscope is not running in a pod/,
    ],
    [
      'in-cluster access with a kubeconfig',
      { ETCDSCOPE_IN_CLUSTER: '1', ETCDSCOPE_KUBECONFIG: 'kube' },
      /are mutually exclusive/,
    ],
    [
      'clusters in both the file and the environment',
      { ETCDSCOPE_CONFIG: 'scope.yaml', ETCDSCOPE_KUBECONFIG: 'kube' },
      /ETCDSCOPE_CONFIG and ETCDSCOPE_KUBECONFIG both/,
    ],
  ])('rejects %s and names the setting', (_name, env, reason) => {
    file('kube', kubeconfig())
    file('broken', 'a: [')
    file('other', 'some text')
    file('undecided', kubeconfig({ 'current-context': undefined }))
    file('plain', kubeconfig({ clusters: [{ name: 'one', cluster: { server: 'ftp://10.0.0.1:8001' } }] }))
    file('scope.yaml', 'clusters:\n  - name: a\n    endpoints: [b]\n')
    const error = captureError(() => load(env as Record<string, string>))
    expectOneLine(error)
    expect(error.message).toMatch(reason)
    expect(error.message).not.toContain('c4n4ry')
  })

  it('rejects a cluster without endpoints or an API server', () => {
    const error = captureError(() => loadYaml('clusters:\n  - name: a\n'))
    expectOneLine(error)
    expect(error.message).toMatch(/endpoints is missing\. Set endpoints, discoverySrv or kubernetes/)
  })
})

describe('the member response timeout', () => {
  const loadWithTimeout = (written: string) => {
    return loadYaml(`clusters:\n  - { name: a, endpoints: ["http://a:2379"], timeouts: { answer: ${written} } }\n`)
  }

  it('has no fixed value unless it is configured', () => {
    expect(load({ ETCDCTL_ENDPOINTS: 'a:2379' }).clusters[0]?.responseTimeoutMs).toBeUndefined()
    expect(loadWithTimeout('3s').clusters[0]?.responseTimeoutMs).toBe(3_000)
  })

  it.each([
    ['5s', 5_000],
    ['1m0s', 60_000],
    ['2.5s', 2_500],
    ['10m', 60_000],
  ])('uses ETCDCTL_COMMAND_TIMEOUT=%s', (written, answerTimeoutMs) => {
    const env = { ETCDCTL_ENDPOINTS: 'a:2379', ETCDCTL_COMMAND_TIMEOUT: written }
    expect(load(env).clusters[0]?.responseTimeoutMs).toBe(answerTimeoutMs)
  })

  it('rejects invalid values', () => {
    expectOneLine(captureError(() => loadWithTimeout('10ms')))
    expect(captureError(() => loadWithTimeout('10ms')).message).toMatch(
      /timeouts\.answer must be between 100ms and 60000ms/,
    )
    const env = { ETCDCTL_ENDPOINTS: 'a:2379', ETCDCTL_COMMAND_TIMEOUT: 'soon' }
    expect(captureError(() => load(env)).message).toMatch(/^ETCDCTL_COMMAND_TIMEOUT must be a duration such as /)
  })
})
