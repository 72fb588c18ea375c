import { expect, it } from 'vitest'
import { foldCase } from '@/lib/core/text/foldCase'
import type { ChangeFilter } from '@/lib/store'
import { bytes, change, testDatabase } from '../testDatabase'

const names = ['Москва', 'Örebro', 'ΟΔΟΣ', 'İzmir', '東京', "Å'%_?\\"]

it('finds keys, summaries and managers in any case, before and after their summaries are packed', async () => {
  const { reader, cluster, append } = await testDatabase()
  await append(
    names
      .flatMap((name, at) => [
        { key: bytes(`/shops/${name}/hours`) },
        { key: Buffer.concat([Buffer.of(0xfd, 0), bytes(name)]) },
        { key: bytes(`/other/${at}`), summary: `moved to ${name}`, manager: name },
      ])
      .map((fields, at) => change({ revision: BigInt(at + 2), ...fields })),
  )
  const revisions = async (filter: ChangeFilter) =>
    (await reader.changes(cluster, filter, { order: 'asc', limit: 10, after: null })).map(({ revision }) =>
      Number(revision),
    )
  async function expectAllFound() {
    for (const [at, name] of names.entries()) {
      for (const text of [name, name.toLowerCase(), name.toUpperCase()]) {
        expect(await revisions({ text }), text).toEqual([3 * at + 2, 3 * at + 3, 3 * at + 4])
        expect(await revisions({ author: text }), text).toEqual([3 * at + 4])
        expect(await reader.findKeys(cluster, [{ text: foldCase(text), resources: [] }], {}), text).toHaveLength(2)
      }
    }
  }
  await expectAllFound()
  await append(Array.from({ length: 1_000 }, (_, at) => change({ revision: BigInt(at + 100), summary: `step ${at}` })))
  await expectAllFound()

  const keyPart = Uint8Array.of(0, ...bytes('Ö'))
  expect(await revisions({ keyPart })).toEqual([6])
  expect(await reader.findKeys(cluster, [{ text: 'absent', bytes: keyPart, resources: [] }], {})).toHaveLength(1)

  const manyLetters = String.fromCodePoint(...Array.from({ length: 200 }, (_, at) => 0x1e00 + 2 * at))
  for (const text of ['Минск', manyLetters]) expect(await revisions({ text })).toEqual([])
})
