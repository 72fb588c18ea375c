import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { status } from '@grpc/grpc-js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { explainFailure, isStaleToken, RevisionCompactedError } from '@/lib/etcd/connection/callFailure'
import { parseEndpoint } from '@/lib/etcd/connection/endpoint'
import { clusterSettings } from '../../support/etcd/etcdSettings'

const endpoint = parseEndpoint('http://10.0.4.13:2379')
const anonymous = clusterSettings([endpoint.url])
const settings = clusterSettings([endpoint.url], { auth: { user: 'ann', password: 'secret' } })

describe('explainFailure', () => {
  it.each<[number, string, string, string, string]>([
    [
      status.INVALID_ARGUMENT,
      'etcdserver: authentication failed, invalid user ID or password',
      'Range',
      'UNAUTHENTICATED',
      'Authentication failed for user ann at 10.0.4.13:2379: invalid user name or password.',
    ],
    [
      status.PERMISSION_DENIED,
      'etcdserver: permission denied',
      'Range',
      'PERMISSION_DENIED',
      "User ann lacks permission to read all keys on 10.0.4.13:2379. To record only the permitted prefixes, list them in ETCDSCOPE_INCLUDE. To let its role ROLE read all keys, give etcdctl the credentials of root and any certificates, and run: env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http://10.0.4.13:2379 role grant-permission ROLE read '' --from-key",
    ],
    [
      status.PERMISSION_DENIED,
      'etcdserver: permission denied',
      'HashKV',
      'PERMISSION_DENIED',
      'User ann lacks permission to call HashKV on 10.0.4.13:2379. To grant it, give etcdctl the credentials of root and any certificates, and run: env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http://10.0.4.13:2379 user grant-role ann root',
    ],
    [status.UNAVAILABLE, 'etcdserver: no leader', 'Watch', 'UNREACHABLE', '10.0.4.13:2379 has no leader.'],
    [
      status.UNAVAILABLE,
      'etcdserver: request timed out, possibly due to previous leader failure',
      'Range',
      'UNREACHABLE',
      '10.0.4.13:2379 could not reach a quorum: request timed out, possibly due to previous leader failure.',
    ],
    [
      status.UNAVAILABLE,
      'No connection established. Last error: connect ECONNREFUSED 10.0.4.13:2379',
      'Status',
      'UNREACHABLE',
      'Connection refused at 10.0.4.13:2379.',
    ],
    [
      status.UNAVAILABLE,
      'No connection established. Last error: connect EHOSTUNREACH 10.0.4.13:2379',
      'Status',
      'UNREACHABLE',
      'There is no route to 10.0.4.13:2379.',
    ],
    [
      status.DEADLINE_EXCEEDED,
      'Deadline exceeded after 2s',
      'Status',
      'UNREACHABLE',
      'No response from 10.0.4.13:2379 within 2 s.',
    ],
    [status.UNIMPLEMENTED, 'unknown service', 'HashKV', 'UNSUPPORTED', '10.0.4.13:2379 does not support HashKV.'],
    [
      status.RESOURCE_EXHAUSTED,
      'Received message larger than max (70000000 vs 67108864)',
      'Range',
      'UNSUPPORTED',
      'The Range response from 10.0.4.13:2379 is too large.',
    ],
    [
      status.OUT_OF_RANGE,
      'etcdserver: mvcc: required revision has been compacted',
      'Range',
      'NOT_COVERED',
      '10.0.4.13:2379 has compacted the requested revision.',
    ],
    // `etcd grpc-proxy` forwards the same message with a different code.
    [
      status.UNKNOWN,
      'etcdserver: mvcc: required revision has been compacted',
      'Range',
      'NOT_COVERED',
      '10.0.4.13:2379 has compacted the requested revision.',
    ],
    [
      status.UNKNOWN,
      'auth: permission denied',
      'HashKV',
      'PERMISSION_DENIED',
      'User ann lacks permission to call HashKV on 10.0.4.13:2379. To grant it, give etcdctl the credentials of root and any certificates, and run: env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=http://10.0.4.13:2379 user grant-role ann root',
    ],
    [
      status.UNAVAILABLE,
      'etcdserver: rpc not supported for learner',
      'Range',
      'UNSUPPORTED',
      '10.0.4.13:2379 is a learner and cannot serve a watch. Add a voting member to ETCDCTL_ENDPOINTS.',
    ],
    [
      status.UNAVAILABLE,
      'etcdserver: too many requests',
      'Range',
      'UNREACHABLE',
      'Range failed on 10.0.4.13:2379: too many requests.',
    ],
    [
      status.UNAVAILABLE,
      'Received HTTP status code 502',
      'Watch',
      'UNREACHABLE',
      'A proxy at 10.0.4.13:2379 returned HTTP status 502 instead of forwarding Watch to etcd.',
    ],
  ])('explains %i %s (%s)', async (code, details, method, expectedCode, message) => {
    const error = await explainFailure({ endpoint, settings, method, deadlineMs: 2_000, error: { code, details } })
    expect([error.code, error.message]).toEqual([expectedCode, message])
    // Any other error would be logged with its stack.
    expect(error instanceof AppError).toBe(true)
    expect(error instanceof RevisionCompactedError).toBe(expectedCode === 'NOT_COVERED')
  })

  it.each([
    [{}, 'ETCDCTL_USER and ETCDCTL_PASSWORD'],
    [{ origin: 'file' }, 'auth.user and auth.passwordFile'],
    [{ origin: 'flags' }, '--user and --password-file'],
    [{ origin: 'saved' }, 'etcdscope connect --user and --password-file'],
    [{ origin: 'form' }, '"User" and "Password"'],
  ] as const)('names the settings of %j if a member requires authentication', async (origin, names) => {
    const error = { code: status.INVALID_ARGUMENT, details: 'etcdserver: user name is empty' }
    const failure = { endpoint, settings: { ...anonymous, ...origin }, method: 'Range', deadlineMs: 1, error }
    expect((await explainFailure(failure)).message).toBe(`10.0.4.13:2379 requires authentication. Set ${names}.`)
  })

  it.each<[number, string, boolean]>([
    [status.UNAUTHENTICATED, 'etcdserver: invalid auth token', true],
    [status.INVALID_ARGUMENT, 'etcdserver: revision of auth store is old', true],
    [status.PERMISSION_DENIED, 'etcdserver: permission denied', false],
    [status.INVALID_ARGUMENT, 'etcdserver: authentication failed, invalid user ID or password', false],
  ])('decides whether %i %s needs a new login: %s', (code, details, stale) =>
    expect(isStaleToken({ code, details })).toBe(stale),
  )
})

describe('parseEndpoint', () => {
  it.each<[string, string, boolean]>([
    ['http://10.0.4.13:2379', '10.0.4.13:2379', false],
    ['https://etcd.example:2379/', 'etcd.example:2379', true],
    ['https://[fd00::1]:2379', '[fd00::1]:2379', true],
    ['https://etcd.example', 'etcd.example:443', true],
  ])('dials %s as %s', (url, authority, secure) => {
    expect(parseEndpoint(url)).toMatchObject({ authority, secure })
  })

  it.each(['10.0.4.13:2379', 'ftp://a:1', 'http://', ''])('rejects %s', (url) => {
    expect(() => parseEndpoint(url)).toThrow(expect.objectContaining({ code: 'BAD_SETTING' }))
  })
})

it('reports the error from gRPC if a connection cannot be opened and the probe finds no cause', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).end('not TLS'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const endpoint = parseEndpoint(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  const details = 'No connection established. Last error: Protocol error (2026-01-02T03:04:05.678Z). Resolution note: '
  const error = { code: status.UNAVAILABLE, details }
  const { message } = await explainFailure({ endpoint, settings, method: 'Status', deadlineMs: 2_000, error })
  expect(message).toBe(
    `Cannot connect to ${endpoint.authority}: Protocol error. The server does not speak gRPC. Check that this is the client port of etcd.`,
  )
})
