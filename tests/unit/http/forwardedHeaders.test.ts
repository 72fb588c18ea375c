import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { describe, expect, it } from 'vitest'
import { createForwardedHeaders } from '@/lib/http/forwardedHeaders'

const externalUrls = ['https://tls.example', 'https://localhost:8443/a', 'http://both.example', 'https://both.example']

/** Returns the normalized headers of a request from `peer`. */
function normalized(peer: string, sent: IncomingHttpHeaders, trusted = ['10.0.0.0/8', '::1']): IncomingHttpHeaders {
  const headers = { host: 'etcdscope:4380', ...sent }
  createForwardedHeaders({ trustedProxies: trusted, externalUrls, identityHeaders: ['Remote-User'] })({
    headers,
    socket: { remoteAddress: peer },
  } as unknown as IncomingMessage)
  return headers
}

const forwardedHeaders = {
  'x-forwarded-for': '203.0.113.9',
  'x-forwarded-host': 'scope.example',
  'x-forwarded-proto': 'https',
  'x-forwarded-user': 'admin',
  'remote-user': 'admin',
  forwarded: 'for=203.0.113.9',
}

describe('createForwardedHeaders', () => {
  it('accepts the headers of a trusted proxy', () => {
    for (const peer of ['10.2.3.4', '::ffff:10.2.3.4', '::1']) {
      expect(normalized(peer, forwardedHeaders)).toEqual({
        host: 'scope.example',
        'x-forwarded-for': '203.0.113.9',
        'x-forwarded-host': 'scope.example',
        'x-forwarded-proto': 'https',
        'x-forwarded-user': 'admin',
        'remote-user': 'admin',
      })
    }
  })

  it('drops the headers of other peers, and of every peer if no proxy is trusted', () => {
    const plain = { host: 'etcdscope:4380', 'x-forwarded-host': 'etcdscope:4380', 'x-forwarded-proto': 'http' }
    expect(normalized('192.0.2.1', forwardedHeaders)).toEqual({ ...plain, 'x-forwarded-for': '192.0.2.1' })
    expect(normalized('127.0.0.1', forwardedHeaders, [])).toEqual({ ...plain, 'x-forwarded-for': '127.0.0.1' })
  })

  it.each([
    ['tls.example', 'https', 'tls.example'],
    ['TLS.example:443', 'https', 'tls.example'],
    ['localhost:8443', 'https', 'localhost:8443'],
    ['localhost', 'https', 'localhost:8443'],
    ['localhost:4380', 'http', 'localhost:4380'],
    ['tls.example:4380', 'http', 'tls.example:4380'],
    ['both.example', 'http', 'both.example'],
  ])('gives Host %s the scheme %s, and trusts nothing else', (sent, scheme, host) => {
    expect(normalized('192.0.2.1', { ...forwardedHeaders, host: sent })).toEqual({
      host,
      'x-forwarded-host': host,
      'x-forwarded-proto': scheme,
      'x-forwarded-for': '192.0.2.1',
    })
  })

  it('takes the scheme from the external URL if TLS ends before the trusted proxy', () => {
    const sent = { 'x-forwarded-host': 'tls.example', 'x-forwarded-proto': 'http' }
    expect(normalized('10.2.3.4', sent)['x-forwarded-proto']).toBe('https')
    expect(normalized('192.0.2.1', sent)['x-forwarded-proto']).toBe('http')
  })

  it('leaves a plain request to port 80 alone if the external URL has another port', () => {
    expect(normalized('192.0.2.1', { host: 'localhost' })).toMatchObject({
      host: 'localhost',
      'x-forwarded-proto': 'http',
    })
  })

  it('reports only the first untrusted proxy', () => {
    const reported: string[] = []
    const read = createForwardedHeaders({
      trustedProxies: ['::1'],
      onUntrustedProxy: (address) => reported.push(address),
    })
    for (const remoteAddress of ['::1', '127.0.0.1', '::ffff:10.0.0.1']) {
      read({ headers: { ...forwardedHeaders }, socket: { remoteAddress } } as unknown as IncomingMessage)
    }
    expect(reported).toEqual(['127.0.0.1'])
  })

  it.each([
    ['the last untrusted address', '198.51.100.1, 203.0.113.9, 10.0.0.7', '203.0.113.9'],
    ['the first address if all are trusted', '10.0.0.8, 10.0.0.7', '10.0.0.8'],
    ['the proxy if the header is missing', undefined, '10.2.3.4'],
    ['the proxy if the header is not an address', 'unknown', '10.2.3.4'],
  ])('uses %s as the client address', (_which, chain, client) => {
    expect(normalized('10.2.3.4', { 'x-forwarded-for': chain })['x-forwarded-for']).toBe(client)
  })
})
