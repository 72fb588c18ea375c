import { expect, it } from 'vitest'
import { isForwarded } from '@/lib/http/requestPeer'

it.each([
  'Forwarded',
  'Via',
  'X-Forwarded-For',
  'x-forwarded-host',
  'X-Forwarded-Proto',
  'X-Original-Forwarded-For',
  'X-Real-IP',
  'True-Client-IP',
  'CF-Connecting-IP',
  'X-Envoy-External-Address',
  'Tailscale-User-Login',
])('takes a request with %s for a forwarded one, even if the header is empty', (name) => {
  expect(isForwarded({ httpVersion: '1.1', rawHeaders: ['Host', 'localhost', name, ''] })).toBe(true)
})

it('does not take the headers or values of a direct request for those of a proxy', () => {
  const rawHeaders = ['Host', 'localhost', 'Referer', 'http://localhost/forwarded', 'traceparent', 'via']
  expect(isForwarded({ httpVersion: '1.1', rawHeaders })).toBe(false)
})
