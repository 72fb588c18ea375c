import { expect, it } from 'vitest'
import { zipArchive, zipStart } from '@/lib/query/evidence/zipArchive'
import { unzipped } from '../../support/unzipped'

const bytesOf = async (files) => Buffer.concat(await Array.fromAsync(zipArchive(files, Date.UTC(2027, 0, 9))))

it('has files of several blocks, an empty one and a name that is not ASCII', async () => {
  const rows = Array.from({ length: 60_000 }, (_, at) => `row ${at}, größe 😀\r\n`)
  const archive = await bytesOf([
    { name: 'größe.csv', pieces: ['\ufeff', ...rows] },
    { name: 'empty', pieces: [] },
  ])
  expect(unzipped(archive)).toEqual({ 'größe.csv': `\ufeff${rows.join('')}`, empty: '' })
  expect(archive.toString('latin1', 0, zipStart.length)).toBe(zipStart)
})

it('fails with its file, and stops reading when it is cancelled', async () => {
  let hasEnded = false
  async function* pieces() {
    try {
      yield 'a'
      throw new Error('The disk failed.')
    } finally {
      hasEnded = true
    }
  }
  await expect(bytesOf([{ name: 'a', pieces: pieces() }])).rejects.toThrow('The disk failed.')
  hasEnded = false
  const archive = zipArchive([{ name: 'a', pieces: pieces() }], Date.UTC(2027, 0, 9))
  await Promise.all([archive.next(), archive.next(), archive.return(undefined)])
  expect(hasEnded).toBe(true)
})
