import { describe, expect, it } from 'vitest'
import { checkWrite } from '@/lib/api/http/writeGuard'
import { loopbackHostPolicy } from '@/lib/http/hostPolicy'

const host = 'localhost:3000'
const json = 'application/json'

const passes = (method: string, headers: Record<string, string>) => {
  try {
    checkWrite(method, new Headers(headers), loopbackHostPolicy)
    return true
  } catch {
    return false
  }
}

describe('checkWrite', () => {
  it.each<[string, Record<string, string>]>([
    ['a script', { host, 'content-type': json }],
    ['a script without a body', { host }],
    ['the web UI', { host, origin: 'http://localhost:3000', 'sec-fetch-site': 'same-origin', 'content-type': json }],
    ['the web UI behind TLS', { host: 'scope.example', origin: 'https://scope.example', 'content-type': json }],
    ['a client that specifies a charset', { host, 'content-type': 'application/json; charset=utf-8' }],
    ['an origin in uppercase', { host, origin: 'http://LOCALHOST:3000' }],
  ])('allows a write from %s', (_who, headers) => {
    for (const method of ['POST', 'PUT', 'PATCH', 'DELETE']) expect(passes(method, headers)).toBe(true)
  })

  it.each<[string, Record<string, string>]>([
    ['a page of another site', { host, origin: 'https://evil.example', 'content-type': json }],
    ['a page on another port', { host, origin: 'http://localhost:3001', 'content-type': json }],
    ['a page without an origin', { host, origin: 'null', 'content-type': json }],
    ['an origin that only starts with the host', { host, origin: 'http://localhost:3000.evil.example' }],
    ['a form of a sibling site', { host, 'sec-fetch-site': 'same-site' }],
    ['a link of another site', { host, 'sec-fetch-site': 'cross-site' }],
    ['a request without a Host header', { origin: 'http://localhost:3000' }],
    ['a form', { host, 'content-type': 'application/x-www-form-urlencoded' }],
    ['a form that hides JSON as text', { host, 'content-type': 'text/plain' }],
    ['a client that sends application/jsonp', { host, 'content-type': 'application/jsonp' }],
  ])('rejects a write from %s', (_who, headers) => {
    for (const method of ['POST', 'PUT', 'PATCH', 'DELETE']) expect(passes(method, headers)).toBe(false)
  })

  it('allows cross-origin reads', () => {
    for (const method of ['GET', 'HEAD', 'OPTIONS'])
      expect(passes(method, { host, origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' })).toBe(true)
  })
})
