// @module-tag kubectl

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import net, { type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Duplex, pipeline } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { promisify } from 'node:util'
import { afterAll, describe, expect, it } from 'vitest'
import { apiLimits, createApiClient } from '@/lib/apiserver'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock } from '@/lib/core/clock'
import { localContexts } from '@/lib/runtime/connect/localContexts'
import { writeSaved } from '@/lib/runtime/connect/savedFile'
import { contextWarning } from '../../../scripts/contextWarning.mjs'
import { makeCertificates } from '../../support/network/certificates'
import { program } from '../../support/processes/programs'

/**
 * Gives the same kubeconfigs to kubectl and to etcdscope, and compares what the servers, the proxies and the credential
 * plugin receive from each. The table has no expected values, because kubectl is the specification.
 */

const root = mkdtempSync(path.join(tmpdir(), 'etcdscope-kubeconfigs-'))
const certificates = await makeCertificates(root)
const read = (file: string) => readFileSync(file, 'utf8')
const base64 = (file: string) => readFileSync(file).toString('base64')
const servers: net.Server[] = []
afterAll(() => {
  for (const server of servers) server.close()
  rmSync(root, { recursive: true })
})

let received: Record<string, unknown> = {}

async function listen(server: net.Server): Promise<string> {
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

const respondAs = (server: string) => (request: http.IncomingMessage, response: http.ServerResponse) => {
  const socket = request.socket as Partial<TLSSocket>
  const headers: Record<string, string[]> = {}
  for (let at = 0; at < request.rawHeaders.length; at += 2) {
    const name = request.rawHeaders[at].toLowerCase()
    if (/^(authorization|impersonate)/.test(name))
      headers[name] = [...(headers[name] ?? []), request.rawHeaders[at + 1]]
  }
  Object.assign(received, headers, {
    server,
    path: new URL(request.url ?? '', 'https://server').pathname,
    serverName: socket.servername,
    certificate: socket.getPeerCertificate?.().subject?.CN,
  })
  response
    .writeHead(200, {
      'content-type': 'application/json',
      ...(request.httpVersionMajor === 1 && { connection: 'close' }),
    })
    .end('{"gitVersion":"v1.34.0"}')
}
const tls = { cert: read(certificates.serverCertFile), key: read(certificates.serverKeyFile), ca: certificates.ca }
/** One of the servers offers only HTTP/1.1. */
async function secure(name: string, rejectUnauthorized = false) {
  const create = name === 'second' ? https.createServer : http2.createSecureServer
  const options = { ...tls, requestCert: true, rejectUnauthorized, allowHTTP1: true }
  return `https://${await listen(create(options, respondAs(name)))}`
}
const [first, second, gateway] = [await secure('first'), await secure('second'), await secure('gateway', true)]
const plain = await listen(http.createServer(respondAs('plain')))

/** The proxies connect only to loopback, whichever host is requested. */
function tunnel(socket: Duplex, proxy: string, port: number) {
  received.proxy = proxy
  pipeline(socket, net.connect(port, '127.0.0.1'), socket, () => undefined)
}
const httpProxy = await listen(
  http.createServer().on('connect', ({ url = '', headers }, socket: Duplex) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    tunnel(socket, `${url} ${headers['proxy-authorization']}`, Number(url.split(':')[1]))
  }),
)
const socksProxy = await listen(
  net.createServer(async (socket) => {
    await once(socket, 'data')
    socket.write(Buffer.of(5, 0))
    const [request] = await once(socket, 'data')
    socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0))
    tunnel(socket, request.toString('hex'), request.readUInt16BE(request.length - 2))
  }),
)

const apiVersion = 'client.authentication.k8s.io/v1'
const ca = { 'certificate-authority': certificates.caFile }
const certificateFiles = { 'client-certificate': certificates.clientCertFile, 'client-key': certificates.clientKeyFile }
const pluginCertificate = {
  clientCertificateData: read(certificates.clientCertFile),
  clientKeyData: read(certificates.clientKeyFile),
}
const pluginInput = path.join(root, 'plugin-input')
const script = `#!/bin/sh\nprintf '[%s, "%s"]' "$KUBERNETES_EXEC_INFO" "$*" > ${pluginInput}\nprintf %s "$OUTPUT"\n`
writeFileSync(path.join(root, 'plugin'), script, { mode: 0o755 })

const exec = (status: object, more: object = {}) => ({
  exec: {
    apiVersion,
    command: path.join(root, 'plugin'),
    interactiveMode: 'IfAvailable',
    env: [{ name: 'OUTPUT', value: JSON.stringify({ apiVersion, kind: 'ExecCredential', status }) }],
    ...more,
  },
})
const cluster = (fields: object = {}) => ({ clusters: [{ name: 'k', cluster: { server: first, ...ca, ...fields } }] })
const user = (fields: object) => ({ users: [{ name: 'u', user: fields }] })
const context = (fields: object = {}, name = 'c') => ({
  'current-context': name,
  contexts: [{ name, context: { cluster: 'k', user: 'u', ...fields } }],
})
const whole = (userFields: object = { token: 't' }, clusterFields: object = {}) => ({
  ...context(),
  ...cluster(clusterFields),
  ...user(userFields),
})
const idToken = [{ alg: 'none' }, { exp: 2 ** 32 }, {}].map((part) =>
  Buffer.from(JSON.stringify(part)).toString('base64url'),
)
const oidc = { 'client-id': 'kubectl', 'idp-issuer-url': second, 'id-token': idToken.join('.') }
const noCa = { 'certificate-authority': undefined }
const byName = (url: string) => url.replace('127.0.0.1', 'etcd.test')

/** The files of KUBECONFIG, in order. Each is in its own directory. Null is a missing file. */
type Files = readonly (object | string | null)[]

const accepted: Record<string, Files> = {
  'a token': [whole()],
  'a context, a cluster and a user in three files': [context(), cluster(), user({ token: 't' })],
  'a user in both files': [user({ token: 'earlier' }), whole({ token: 'later' })],
  'a cluster in both files': [cluster({ server: second }), whole()],
  'a context in both files': [context({ user: 'v' }), whole(), { users: [{ name: 'v', user: { token: 'v' } }] }],
  'different fields of a user in both files': [user(certificateFiles), whole({ token: 'later', as: 'jane' })],
  'different fields of a cluster in both files': [cluster(), whole(undefined, { 'tls-server-name': 'etcd.test' })],
  'a current context in both files': [
    { 'current-context': '' },
    { 'current-context': 'd' },
    whole(),
    { ...context({ user: 'v' }, 'd'), users: [{ name: 'v', user: { token: 'v' } }] },
  ],
  'missing and empty files': [null, '', '# Nothing\n', { clusters: null, contexts: null, users: null }, whole()],
  'unused incomplete entries': [
    {
      ...whole(),
      contexts: [{ name: 'typo', context: { cluster: '', user: '', namespace: 'dev' } }, ...context().contexts],
      clusters: [{ name: 'empty', cluster: { server: '' } }, { name: 'null', cluster: null }, ...cluster().clusters],
      users: [{ name: 'gone', user: { tokenFile: 'missing', 'client-key': 'missing' } }, ...user({ token: 't' }).users],
    },
  ],
  'YAML with anchors, a repeated key, yes and a second document': [
    `current-context: x\ncurrent-context: c\npreferences: &shared { server: "${first}" }\n` +
      'clusters: [{ name: k, cluster: { <<: *shared, insecure-skip-tls-verify: yes } }]\n---\ncurrent-context: y\n',
    whole(),
  ],
  'paths relative to the file of each entry': [
    context(),
    cluster({ 'certificate-authority': '../../ca.crt' }),
    user({ 'client-certificate': '../../client.crt', 'client-key': '../../client.key', tokenFile: 'token' }),
  ],
  'embedded certificates': [
    whole(
      {
        'client-certificate-data': base64(certificates.clientCertFile),
        'client-key-data': base64(certificates.clientKeyFile),
      },
      { ...noCa, 'certificate-authority-data': base64(certificates.caFile) },
    ),
  ],
  'a token and a token file': [whole({ token: 't', tokenFile: 'token' })],
  'a token and a missing token file': [whole({ token: 't', tokenFile: 'missing' })],
  'an OIDC auth-provider': [whole({ 'auth-provider': { name: 'oidc', config: oidc } })],
  'a password': [whole({ username: 'jane', password: 'p:w' })],
  'a password in the URL': [whole(certificateFiles, { server: first.replace('//', '//jane:p%40w@') })],
  impersonation: [
    whole({ token: 't', as: 'jane', 'as-uid': '1', 'as-groups': ['a', 'b'], 'as-user-extra': { 'a.b/c': ['d e'] } }),
  ],
  'a path and a query in the URL': [whole(undefined, { server: `${first}/k8s/clusters/c-1/?a=b` })],
  'tls-server-name': [whole(undefined, { 'tls-server-name': 'etcd.test' })],
  'a server without TLS': [whole(undefined, { ...noCa, server: `http://${plain}` })],
  'a server without a scheme or a defined user': [{ ...context(), ...cluster({ ...noCa, server: plain }) }],
  'a plugin with a token': [whole(exec({ token: 'p' }, { args: ['get-token', '--for=a b'] }))],
  'a plugin that prints YAML': [
    whole(
      exec(
        {},
        { env: [{ name: 'OUTPUT', value: `apiVersion: ${apiVersion}\nkind: ExecCredential\nstatus:\n  token: p\n` }] },
      ),
    ),
  ],
  "the server's own certificate in place of a root CA": [
    whole(undefined, { 'certificate-authority': certificates.serverCertFile }),
  ],
  "the server's own certificate and a proxy": [
    whole(undefined, { 'certificate-authority': certificates.serverCertFile, 'proxy-url': `http://${httpProxy}` }),
  ],
  'a plugin with a certificate': [whole(exec(pluginCertificate), { server: gateway })],
  'a plugin with a certificate and a token': [whole(exec({ ...pluginCertificate, token: 'p' }))],
  'a plugin with an expired token': [whole(exec({ token: 'p', expirationTimestamp: '2020-01-01T00:00:00Z' }))],
  'a plugin with a relative path in another file': [
    { ...context(), ...cluster() },
    user(exec({ token: 'p' }, { command: '../../plugin' })),
  ],
  provideClusterInfo: [whole(exec({ token: 'p' }, { provideClusterInfo: true }))],
  'provideClusterInfo with an extension and a proxy': [
    whole(exec({ token: 'p' }, { provideClusterInfo: true }), {
      'tls-server-name': 'etcd.test',
      'proxy-url': `http://${httpProxy}`,
      'disable-compression': true,
      extensions: [
        { name: 'other', extension: { a: 1 } },
        { name: 'client.authentication.k8s.io/exec', extension: { audience: 'prod', list: [1] } },
      ],
    }),
  ],
  'a token and a plugin': [whole({ token: 't', ...exec({}) })],
  'a token file and a plugin': [whole({ tokenFile: 'token', ...exec({}) })],
  'a certificate and a plugin': [whole({ ...certificateFiles, ...exec({}) })],
  'an empty token and a plugin': [whole({ token: '', ...exec({ token: 'p' }) })],
  "a plugin's certificate through an HTTP proxy": [
    whole(exec(pluginCertificate), { server: byName(gateway), 'proxy-url': `http://jane:pw@${httpProxy}` }),
  ],
  "a plugin's certificate through a SOCKS proxy": [
    whole(exec(pluginCertificate), { server: gateway, 'proxy-url': `socks5://${socksProxy}` }),
  ],
  'a name that only the SOCKS proxy resolves': [
    whole(undefined, { server: byName(first), 'proxy-url': `socks5://${socksProxy}` }),
  ],
}

const rejected: Record<string, readonly [Files, RegExp]> = {
  'an undefined cluster': [
    [context(), user({})],
    /^The context c in \S+0\/config refers to the cluster k, which is not/,
  ],
  'a cluster without a server': [[whole(undefined, { server: '' })], /^The cluster k in \S+0\/config has no http/],
  'a broken file': [[whole(), 'a: ['], /^KUBECONFIG points to \S+1\/config, which is not valid YAML at line 1/],
  'a missing CA file': [
    [cluster({ 'certificate-authority': 'ca.crt' }), whole()],
    /the cluster k in \S+0\/config, certificate-authority points to ca.crt, .* no such file/,
  ],
  'the wrong CA': [
    [context(), cluster({ 'certificate-authority': certificates.otherCaFile }), whole()],
    /is not trusted: .* Check the cluster k in \S+1\/config/,
  ],
  'a key of another certificate': [
    [whole({ ...certificateFiles, 'client-key': certificates.serverKeyFile })],
    /client certificate and key of the user u in \S+0\/config/,
  ],
  'a proxy that is not one': [
    [whole(undefined, { 'proxy-url': `http://${plain}` })],
    /cannot be reached: .* proxy-url of the cluster k in \S+0\/config/,
  ],
  'a plugin without a credential': [[whole(exec({}))], /of the user u in \S+0\/config returned neither/],
  'a plugin without a key': [[whole(exec({ ...pluginCertificate, clientKeyData: '' }))], /returned neither/],
  'a gateway without a certificate': [
    [whole(undefined, { server: gateway })],
    /requires a valid client certificate. Check the user u in \S+0\/config/,
  ],
}

function write(files: Files) {
  const folder = mkdtempSync(path.join(root, 'case-'))
  const paths = files.map((content, index) => {
    const file = path.join(folder, String(index), 'config')
    mkdirSync(path.dirname(file))
    writeFileSync(path.join(path.dirname(file), 'token'), `from-directory-${index}\n`)
    if (content !== null) writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
    return file
  })
  return { HOME: folder, KUBECONFIG: paths.join(path.delimiter) }
}
type Variables = ReturnType<typeof write>

async function observed(client: () => Promise<unknown>) {
  received = {}
  rmSync(pluginInput, { force: true })
  await client()
  return { ...received, plugin: existsSync(pluginInput) ? JSON.parse(read(pluginInput)) : null }
}

const kubectl = (env: Variables, ...flags: string[]) =>
  promisify(execFile)(program('kubectl'), ['version', ...flags], { env: { ...env, NODE_ENV: 'test' } })

async function request(variables: Record<string, string>, cwd: string) {
  const settings = loadSettings(variables, { cwd }).clusters[0]?.kubernetes
  if (!settings) throw new Error('no cluster is configured')
  const client = createApiClient({ settings, clock: systemClock, limits: { ...apiLimits, credentialMs: 60_000 } })
  await client.json('/version', {}, AbortSignal.timeout(60_000))
}

/** Saves the current context as `connect` does, and loads it without KUBECONFIG, as a later `serve` does. */
async function saveAndRequest(env: Variables) {
  const { context, kubeconfig } = localContexts(env).find(({ isCurrent }) => isCurrent) ?? {}
  writeSaved(path.join(env.HOME, 'data'), 'saved', { name: 'saved', kubernetes: { kubeconfig, context } })
  await request({}, env.HOME)
}

describe('a kubeconfig that kubectl accepts', () => {
  it.each(Object.entries(accepted))('reaches the same server with the same credential: %s', async (_, files) => {
    const env = write(files)
    const expected = await observed(() => kubectl(env))
    expect(expected).toHaveProperty('server')
    expect(await observed(() => saveAndRequest(env))).toEqual(expected)
    // The plugin's input is not compared again, because its credential may be reused.
    const direct = await observed(() => request({ ETCDSCOPE_KUBECONFIG: env.KUBECONFIG }, env.HOME))
    expect(direct).toEqual({ ...expected, plugin: direct.plugin })
  })

  it('keeps the CA of a context without a user, for which kubectl asks for a password', async () => {
    const env = write([{ ...context({ user: undefined }), ...cluster() }])
    const expected = await observed(() => kubectl(env, '--username=jane', '--password=unused'))
    expect(await observed(() => saveAndRequest(env))).toEqual({ ...expected, authorization: undefined })
  })
})

describe('a kubeconfig that kubectl rejects', () => {
  it.each(Object.entries(rejected))('fails with the file and the entry: %s', async (_, [files, message]) => {
    const env = write(files)
    await expect(kubectl(env)).rejects.toThrow()
    await expect(saveAndRequest(env)).rejects.toThrow(message)
  })
})

it('leaves an expired auth-provider token to kubectl, and uses the one that the advised command gets', async () => {
  let renewals = 0
  const provider = http.createServer(({ method, headers }, response) => {
    if (method === 'POST') renewals++
    const body = { token_endpoint: `http://${headers.host}/token`, access_token: 'a', id_token: oidc['id-token'] }
    response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
  })
  const expired = idToken.with(1, Buffer.from('{"exp":1}').toString('base64url')).join('.')
  const config = {
    ...oidc,
    'idp-issuer-url': `http://${await listen(provider)}`,
    'id-token': expired,
    'refresh-token': 'r',
  }
  const env = write([whole({ 'auth-provider': { name: 'oidc', config } })])
  const settings = { kubeconfig: env.KUBECONFIG, context: null }
  const client = createApiClient({ settings, clock: systemClock, limits: apiLimits })
  const read = () => client.json('/version', {}, AbortSignal.timeout(60_000))
  await expect(read()).rejects.toThrow(/has expired.* run `kubectl version`/)
  await kubectl(env)
  expect(await observed(read)).toMatchObject({ authorization: [`Bearer ${oidc['id-token']}`] })
  expect(renewals).toBe(1)
})

it('warns about a mistyped context before the installation, if kubectl is installed', () => {
  const file = path.join(root, 'one-context')
  writeFileSync(file, JSON.stringify({ contexts: [{ name: 'prod', context: {} }] }))
  const warningFor = (context: string, kubectl = program('kubectl')) =>
    contextWarning(['--kubeconfig', file, `--context=${context}`, '--no-open'], kubectl)
  expect(warningFor('pord')).toContain('no context "pord". Its contexts are: prod.')
  expect([warningFor('prod'), warningFor('pord', path.join(root, 'missing'))]).toEqual([null, null])
})
