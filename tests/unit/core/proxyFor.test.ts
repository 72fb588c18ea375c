import { describe, expect, it } from 'vitest'
import { proxyFor } from '@/lib/core/outbound/proxyFor'

const proxy = 'http://proxy.test:3128'
const originFor = (url: string, env: Record<string, string>) => proxyFor(new URL(url), env)?.origin ?? null

describe('proxyFor', () => {
  it.each([
    ['https://a.test', { HTTPS_PROXY: proxy }, proxy],
    ['https://a.test', { https_proxy: ` "${proxy}/" ` }, proxy],
    ['https://a.test', { HTTPS_PROXY: 'proxy.test:3128', https_proxy: 'http://other.test' }, proxy],
    ['https://a.test', { HTTPS_PROXY: '""' }, null],
    ['https://a.test', { HTTP_PROXY: proxy }, null],
    ['http://a.test', { HTTPS_PROXY: proxy }, null],
    ['http://a.test', { HTTP_PROXY: '', http_proxy: proxy }, proxy],
    ['http://a.test', { HTTP_PROXY: proxy, no_proxy: 'a.test' }, null],
    ['https://127.0.0.1:6443', { HTTPS_PROXY: proxy }, null],
    ['https://[::1]:6443', { HTTPS_PROXY: 'socks5://proxy.test' }, null],
    ['https://localhost', { HTTPS_PROXY: '127.0.0.1:3128' }, 'http://127.0.0.1:3128'],
  ])('selects for %s with %o the proxy %s', (url, env, expected) => expect(originFor(url, env)).toBe(expected))

  it.each([
    ['*', 'a.test', true],
    ['b.test, A.Test', 'a.test', true],
    ['a.test', 'x.a.test.', true],
    ['a.test', 'nota.test', false],
    ['.a.test', 'x.a.test', true],
    ['.a.test', 'a.test', false],
    ['*.a.test', 'x.y.a.test', true],
    ['a.test:443', 'a.test', true],
    ['a.test:8443', 'a.test', false],
    ['10.0.0.0/8', '10.1.2.3:6443', true],
    ['10.0.0.0/8', '11.1.2.3', false],
    ['10.0.0.0/99,10.0.0.0/,,.', '10.1.2.3', false],
    ['10.1.2.3:6443', '10.1.2.3:6443', true],
    ['2.3', '10.1.2.3', false],
    ['fd00::/8', '[fd00::1]', true],
    ['fd00::1', '[fd00:0::1]', true],
    ['[fd00::1]:6443', '[fd00::1]:6443', true],
  ])('NO_PROXY=%s covers %s: %s', (NO_PROXY, host, isDirect) => {
    expect(originFor(`https://${host}`, { HTTPS_PROXY: proxy, NO_PROXY })).toBe(isDirect ? null : proxy)
  })

  it.each([
    ['CORP%5Cada:p%40ss', 'CORP\\ada:p@ss'],
    ['ada:p@ss', 'ada:p@ss'],
    ['ada:100%', 'ada:100%'],
  ])('decodes the credentials %s', (written, sent) => {
    const found = proxyFor(new URL('https://a.test'), { HTTPS_PROXY: `http://${written}@proxy.test:3128` })
    expect(found).toEqual({ origin: proxy, authorization: `Basic ${btoa(sent)}` })
  })

  it.each(['socks5://ada:sesame@proxy.test', 'http://ada:sesame#1@proxy.test', 'http://ada:123/sesame@proxy.test'])(
    'rejects %s without repeating it',
    (HTTPS_PROXY) => {
      expect(() => originFor('https://a.test', { HTTPS_PROXY })).toThrow(/^HTTPS_PROXY must be (?!.*(sesame|ada))/)
    },
  )
})
