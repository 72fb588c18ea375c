import { expect, it, vi } from 'vitest'
import { maskedReader } from '@/lib/redaction/maskedReader'

const cluster = { id: 1, name: 'prod' }
const open = (readCluster) =>
  maskedReader(
    {
      cluster: readCluster,
      firstFingerprintKey: async () => null,
      sealingSinceMs: async () => Number.POSITIVE_INFINITY,
      valueWritten: async () => Buffer.from('a'),
    },
    [],
    new Uint8Array(32),
  )

const valueIn = async (reader) => String(await reader.valueWritten(cluster, { key: Buffer.from('/a') }))

it("reads a cluster's redaction rules once for many concurrent reads", async () => {
  const readCluster = vi.fn(async () => null)
  const reader = open(readCluster)
  await Promise.all(Array.from({ length: 1_000 }, () => valueIn(reader)))
  expect(readCluster).toHaveBeenCalledTimes(1)
})

it('returns nothing while the rules cannot be read, and reads them again for the next request', async () => {
  const reader = open(vi.fn().mockRejectedValueOnce(new Error('locked')).mockResolvedValue(null))
  await expect(valueIn(reader)).rejects.toThrow('locked')
  expect(await valueIn(reader)).toBe('a')
})
