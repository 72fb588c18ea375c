import { expect, it } from 'vitest'
import { runChecks } from '@/lib/doctor/runChecks'
import { checksOf } from '../../support/product/runDoctor'

const urls = { clientUrls: ['http://127.0.0.1:2379'], peerUrls: ['http://127.0.0.1:2380'] }
function resultsOf(facts) {
  const members = [{ name: 'kv2', ...urls, allowsAnonymous: true, ...facts }]
  return checksOf(runChecks({ nowMs: 0, origin: 'etcd', members, problems: [], notes: [] }))
}

it.each([
  ['clientUrls', 'http://0.0.0.0:2379', '--advertise-client-urls'],
  ['clientUrls', 'https://[::]:2379', '--advertise-client-urls'],
  ['peerUrls', 'http://[0:0:0:0:0:0:0:0]:2380', '--initial-advertise-peer-urls'],
])('names the member and the flag if %s has %s', (field, url, flag) => {
  const { status, text } = resultsOf({ [field]: [...urls[field], url] })['member-urls']
  expect(status).toBe('warning')
  for (const part of ['kv2', url, flag]) expect(text).toContain(part)
})

it('accepts the unspecified address for listening', () => {
  const settings = { 'listen-client-urls': 'http://0.0.0.0:2379' }
  expect(resultsOf({ settings })['member-urls'].status).toBe('passed')
})

it.each([
  [{ settings: { 'listen-client-urls': 'http://127.0.0.1:2379' }, respondedAt: ['http://0.0.0.0:2379'] }, 'unknown'],
  [{ settings: { 'listen-client-urls': 'http://0.0.0.0:2379' } }, 'warning'],
  [{ respondedAt: ['http://10.0.0.1:2379'] }, 'warning'],
  [{}, 'unknown'],
])('does not take an advertised 0.0.0.0 for an open port: %j', (facts, status) => {
  expect(resultsOf({ clientUrls: ['http://0.0.0.0:2379'], ...facts }).exposure.status).toBe(status)
})
