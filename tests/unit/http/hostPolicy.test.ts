import { describe, expect, it } from 'vitest'
import { createHostPolicy, type ListenOptions } from '@/lib/http/hostPolicy'

const policyOf = (options: Partial<ListenOptions>) =>
  createHostPolicy({ host: '127.0.0.1', insecure: false, machineName: 'Box', externalUrls: [], ...options })
const external = policyOf({ externalUrls: ['https://scope.example', 'http://10.1.2.3:8080'] })
const local = policyOf({}).isOwnHost
const open = policyOf({ host: '0.0.0.0' }).isOwnHost
const named = policyOf({ host: 'scope.internal' }).isOwnHost
const tunnelled = policyOf({ insecure: true }).isOwnHost

describe('isOwnHost', () => {
  it.each(['localhost', 'LOCALHOST:4380', 'localhost:8080', '127.0.0.1', '127.0.0.1:4380', '[::1]', '[::1]:4380'])(
    'accepts %s when listening on loopback',
    (host) => expect(local(host)).toBe(true),
  )

  it.each([
    undefined,
    '',
    'evil.example',
    'evil.example:4380',
    'localhost.evil.example',
    '127.0.0.1.evil.example',
    'evil.example@localhost',
    'localhost:4380:1',
    'localhost:',
    'local host',
    '192.168.1.10:4380',
    '10.0.0.1',
    '[::2]',
    '[localhost]',
    '::1:4380',
    'box',
    '0.0.0.0',
  ])('rejects %s when listening on loopback', (host) => expect(local(host)).toBe(false))

  it.each(['192.168.1.10:4380', '[2001:db8::1]:4380', 'box', 'BOX:80', 'localhost', '0.0.0.0'])(
    'accepts %s when listening on a non-loopback address or in insecure mode',
    (host) => expect([open(host), tunnelled(host)]).toEqual([true, true]),
  )

  it.each(['evil.example', 'box.evil.example', 'scope.internal.evil.example'])(
    'rejects %s when listening on a non-loopback address',
    (host) => expect(open(host) || named(host)).toBe(false),
  )

  it('accepts the configured HOST', () => expect(named('scope.internal:80')).toBe(true))

  it('accepts the host of an external URL, but no similar name', () => {
    for (const host of ['scope.example', 'SCOPE.example:443', '10.1.2.3:8080', 'localhost:4380']) {
      expect([host, external.isOwnHost(host)]).toEqual([host, true])
    }
    for (const host of ['example', 'www.scope.example', '10.1.2.4', 'box']) {
      expect([host, external.isOwnHost(host)]).toEqual([host, false])
    }
  })
})

describe('isOwnOrigin', () => {
  it.each<[origin: string, host: string, own: boolean]>([
    ['http://localhost:4380', 'localhost:4380', true],
    ['https://scope.example', 'scope.example', true],
    ['https://scope.example', '127.0.0.1:4380', true],
    ['http://scope.example', '127.0.0.1:4380', false],
    ['https://scope.example:8443', '127.0.0.1:4380', false],
    ['https://evil.example', 'scope.example', false],
    ['null', 'scope.example', false],
  ])('for origin %s and host %s returns %s', (origin, host, own) =>
    expect(external.isOwnOrigin(origin, host)).toBe(own),
  )
})
