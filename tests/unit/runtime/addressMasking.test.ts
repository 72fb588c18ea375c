import { describe, expect, it } from 'vitest'
import { maskedNetworkOf, withAddressMasking } from '@/lib/runtime/addressMasking'
import type { AuditRequest, AuditStore } from '@/lib/store'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { readAuditRequests } from '../../support/history/recordedAudit'

describe('audit address masking', () => {
  it.each([
    ['10.1.2.3', '10.1.2.0/24'],
    ['::ffff:10.1.2.3', '10.1.2.0/24'],
    ['2001:db8:7:1::5', '2001:db8:7::/48'],
    ['2001:0DB8:0007:0001:0000:0000:0000:0005', '2001:db8:7::/48'],
    ['2001:db8::5', '2001:db8::/48'],
    ['fe80::1%eth0', 'fe80::/48'],
    ['::1', '::/48'],
    ['a machine of alice', null],
    ['', null],
  ])('masks %s to %s', (address, network) => {
    expect(maskedNetworkOf(address)).toBe(network)
  })

  it.each([
    ['whole', ['127.0.0.1', 'unreadable']],
    ['network', ['127.0.0.0/24']],
    ['none', []],
  ] as const)('stores addresses according to the cluster’s setting: %s', async (addresses, expected) => {
    const [request] = readAuditRequests()
    if (request === undefined) throw new Error('the recorded log is empty')
    const stored: AuditRequest[] = []
    const store: Pick<AuditStore, 'append'> = {
      async append(_cluster, requests) {
        stored.push(...requests)
        return { stored: requests.length, doubles: 0 }
      },
    }
    const audit = { logFile: null, keepMs: 1, addresses }
    const maskingStore = withAddressMasking([clusterSettings([], { name: 'prod', audit })], store)
    for (const name of ['prod', 'renamed'])
      await maskingStore.append({ id: 1, name }, [{ ...request, from: ['127.0.0.1', 'unreadable'] }])
    expect(stored).toEqual(Array(2).fill({ ...request, from: expected }))
  })
})
