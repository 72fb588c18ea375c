import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { readBody } from '@/lib/apiserver/apiClient'

const read = (body: Buffer, limitBytes: number) =>
  readBody(
    Object.assign(Readable.from([body]), { complete: true, headers: { 'content-encoding': 'gzip' } }),
    limitBytes,
  )
const text = 'metric 1\n'.repeat(20_000)

it('decompresses a body up to the limit, also if its last member states a smaller size', async () => {
  expect(String(await read(gzipSync(text), text.length))).toBe(text)
  expect(String(await read(Buffer.concat([gzipSync(text), gzipSync('end')]), text.length + 3))).toBe(`${text}end`)
})

it('rejects a body that exceeds the limit when it is decompressed, or is damaged', async () => {
  await expect(read(gzipSync(text), text.length - 1)).rejects.toMatchObject({ code: 'ERR_BUFFER_TOO_LARGE' })
  await expect(read(gzipSync(text).subarray(0, -9), text.length)).rejects.toMatchObject({ code: 'Z_BUF_ERROR' })
  await expect(read(Buffer.from('no'), text.length)).rejects.toMatchObject({ code: 'Z_DATA_ERROR' })
})
