// @module-tag slow

import { existsSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deflateSync, gunzipSync, gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { openSnapshot } from '@/lib/archive/openSnapshot'
import { isPosix } from '../../support/isPosix'

/** A minimal bbolt database. `snapshot` adds the checksum that `etcdctl snapshot save` appends. */
const database = Buffer.alloc(8192)
database.write('edda0ced', 16, 'hex')
const snapshot = Buffer.concat([database, Buffer.alloc(32, 7)])

/** The same files packed by other tools, such as Info-ZIP (from a file, from a stream and as Zip64) and GNU tar. */
const packed = {
  zip: 'UEsDBBQAAAAIAAAAgV2iWov9JgAAACAgAAAEAAAAcy5kYu3BoREAMAgEsHc13X+47sAO6Co0d0mSX71bAQAAAAAAAABWOYMGUEsBAh4DFAAAAAgAAACBXaJai/0mAAAAICAAAAQAAAAAAAAAAAAAAKSBAAAAAHMuZGJQSwUGAAAAAAEAAQAyAAAASAAAAAAA',
  zipStreamed:
    'UEsDBC0AAAAIADCpkV2iWov9//////////8BABQALQEAEAAgIAAAAAAAACYAAAAAAAAA7cGhEQAwCASwdzXdf7juwA7oKjR3SZJfvVsBAAAAAAAAAFY5gwZQSwECHgMtAAAACAAwqZFdolqL/SYAAAAgIAAAAQAAAAAAAAAAAAAAgBEAAAAALVBLBgYsAAAAAAAAAB4DLQAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAAAvAAAAAAAAAFkAAAAAAAAAUEsGBwAAAACIAAAAAAAAAAEAAABQSwUGAAAAAAEAAQAvAAAAWQAAAAAA',
  zip64:
    'UEsDBC0AAAAIAAAAgV2iWov9//////////8EABQAcy5kYgEAEAAgIAAAAAAAACYAAAAAAAAA7cGhEQAwCASwdzXdf7juwA7oKjR3SZJfvVsBAAAAAAAAAFY5gwZQSwECHgMtAAAACAAAAIFdolqL/SYAAAD/////BAAMAAAAAAAAAAAApIEAAAAAcy5kYgEACAAgIAAAAAAAAFBLBgYsAAAAAAAAAB4DLQAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAAA+AAAAAAAAAFwAAAAAAAAAUEsGBwAAAACaAAAAAAAAAAEAAABQSwUGAAAAAAEAAQA+AAAA/////wAA',
  zipLocked:
    'UEsDBBQACQAIAAAAgV2iWov9MgAAACAgAAAEAAAAcy5kYsT7YS2XWB5zwdMRhG1XwJUtPi6AaSMZA81QpNZ7pId50w3kuq/dvec4a2MJGcvHIKaDUEsHCKJai/0yAAAAICAAAFBLAQIeAxQACQAIAAAAgV2iWov9MgAAACAgAAAEAAAAAAAAAAAAAACkgQAAAABzLmRiUEsFBgAAAAABAAEAMgAAAGQAAAAAAA==',
  folderTgz:
    'H4sIAAAAAAACA+3VQU6DQBiA0VkbD9ET2BmYgfPQ2J1YQ2u8q3foHSStK9LWxATU+N6CIRkWkC/z02/7zXZYhznFUVvKaR1N19N9KnVKMbdNqkNMVV3lsCphAa/7QzeMrzLsdodbz321P/24P6I/93/rnta/qH+dYqv/wv3jw3idq3+T843+edq/zSWsov6zG5PfBf6tz/O/f+5eZvsBfGP+V00x/5fu/7iZr//1+V9d6l8a8/9HHN/vj6YiAAAAAAAAAAAAAAAAAAAAACzjA1JFab0AUAAA',
  paxTgz:
    'H4sIAAAAAAACA+3TMQrCQBCF4e2E4CFygjiTnc1qYW/pFaJJYSFCEiFn9Q7ewWCZQhFUDP5fM7Bvi92Bly22Zb+py6pu2kWbVTv3fjIozO5zMJ4i0ZwGL94k3s9VxUeX9u4Lzm1XNsNT3H/ykpbd4VivNa5iMI1RMy/BCq8WkiHdj9N8qRoK83niMHkfqvwL/c9FTMb9L1RdKt/sf3M6dY/uPcvHn5uo62V+pRUAAAAAAAAAAAAAAEzL7Ak2BAAAAAAAAAAAAAAAAAAA8FtuztI9pwBQAAA=',
  gnuTgz:
    'H4sIAAAAAAACA+3UTW7CMBCGYe/Y9BC+AMmMf7ccIJdIFVShQiJRetnegTuQZtciSgsCleR9NrZkS5Y8M1/TXK40vyO9HOOw9r6vw16jV5WQkwtGnA+ajI3mDt7fdvXWWrPtut1P986dP6iiLMpF1bUv1ap9vdEbnwVOIZysv2b/pRdENUkwtqL+N9dcM//LK5QGE6n/n/Pfe01K/k8l/53k4/x35P+483/dN928rTfLonkmh8ee/6fn34mE4/yP2Vhh/u9u//G0ZyoAAAAAAAAAAAAAAHgsszP4IQAAAAAAAAAAAAAAgP/tAAyuhVkAUAAA',
  twoTgz:
    'H4sIAAAAAAACA+3avQ3CMBCAUXc0DJEJ0BkbMg+IPlIIy7IDOxClpCAVf+G95qSzq6u/8+Z0TC8Wo32t0xw9zG1EjZR3JUqNdtrnKDmnJtIbXM7DoW+a1Hfd8Ozf3PtC3K7rWwIAAAAAAAAAfspqhgst2/A9/U/OUdt9LlP/sy36n0/Q/wAAAAAAAADA79H/AAD8lzuZDikOAFAAAA==',
  zstd: 'KLUv/WQgH40AADgA7doM7QAHAxAAjUD/Xjs2ksHpTQ==',
  xz: '/Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4CAfADBdAABtW/gprTEDGtt6QJ/1CfG5MSVG92LsqxgL5CwDHb5hq9bh+dgqK4fzCUQaGwwAAAAuVvKyjhJMswABTKBAAAAAYdn8ULHEZ/sCAAAAAARZWg==',
}
const bytesOf = (name: keyof typeof packed) => Buffer.from(packed[name], 'base64')
const plainTar = gunzipSync(bytesOf('paxTgz'))

let folder: string
let temporary: string

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'etcdscope-open-'))
  temporary = join(folder, 'temporary')
  await mkdir(temporary)
})
afterEach(() => rm(folder, { recursive: true, force: true }))

async function writeInput(bytes: Buffer, name = 'given'): Promise<string> {
  const path = join(folder, name)
  await writeFile(path, bytes)
  return path
}

function opened(path: string, more: { roomBytes?: number; env?: Record<string, string> } = {}) {
  const signal = new AbortController().signal
  return openSnapshot(path, { folder: temporary, env: process.env, signal, log: () => undefined, ...more })
}

it.each<[string, Buffer, Buffer]>([
  ['a plain snapshot', snapshot, snapshot],
  ['gzip', gzipSync(snapshot), snapshot],
  ['zlib', deflateSync(snapshot), snapshot],
  ['zip', bytesOf('zip'), snapshot],
  ['zip from a stream', bytesOf('zipStreamed'), snapshot],
  ['zip with 64-bit sizes', bytesOf('zip64'), snapshot],
  [
    'zip with an absolute path',
    Buffer.from(bytesOf('zip').toString('latin1').replaceAll('s.db', '/sdb'), 'latin1'),
    snapshot,
  ],
  ['a data folder as tar.gz', bytesOf('folderTgz'), database],
  ['tar.gz with the headers of POSIX', bytesOf('paxTgz'), snapshot],
  ['tar.gz with long names', bytesOf('gnuTgz'), snapshot],
  ['a packed snapshot in an archive', gzipSync(bytesOf('zip')), snapshot],
])('reads %s regardless of the file name', async (_, bytes, expected) => {
  const { file, hasChecksum } = await opened(await writeInput(bytes))
  expect([(await readFile(file)).equals(expected), hasChecksum]).toEqual([true, expected === snapshot])
  expect((await readdir(temporary)).length).toBeLessThanOrEqual(1)
})

it.runIf(isPosix).each(['zstd', 'xz'] as const)(
  'decompresses %s with its program, or reports that it is missing',
  async (name) => {
    const path = await writeInput(bytesOf(name))
    await expect(opened(path, { env: { PATH: folder } })).rejects.toThrow(
      `${path} is compressed with ${name}, which is not installed. Install it, or unpack the file first.`,
    )
    // A stub replaces the real program, which not every machine has.
    const program = `#!/bin/sh\n[ "$1" = -dc ] && cat > /dev/null && cat "${await writeInput(snapshot, 'unpacked')}"\n`
    await writeFile(join(folder, name), program, { mode: 0o755 })
    const { file } = await opened(path, { env: { PATH: folder } })
    expect((await readFile(file)).equals(snapshot)).toBe(true)
  },
)

it.each(['', 'member', 'member/snap'])(
  'finds the database from the subdirectory %j of a data directory',
  async (inner) => {
    await mkdir(join(folder, 'data/member/snap'), { recursive: true })
    await writeInput(database, 'data/member/snap/db')
    const { file, hasChecksum } = await opened(join(folder, 'data', inner))
    expect([(await readFile(file)).equals(database), hasChecksum]).toEqual([true, false])
  },
)

it('uses the modification time as an upper bound unless it predates etcd', async () => {
  const path = await writeInput(snapshot)
  await utimes(path, 1_780_000_000, 1_780_000_000)
  expect((await opened(path)).notAfterMs).toBe(1_780_000_000_000)
  await utimes(path, 0, 315_532_800)
  expect((await opened(path)).notAfterMs).toBeUndefined()
})

/** Begins like a snapshot and decompresses to 4 MB. */
const bomb = gzipSync(Buffer.concat([database, Buffer.alloc(4_000_000)]))

it.each<[string, Buffer, string | RegExp]>([
  ['text', Buffer.from('no snapshot'), 'is not an etcd snapshot.'],
  ['an empty file', Buffer.alloc(0), 'is not an etcd snapshot.'],
  ['packed text', gzipSync('no snapshot'), 'contains no etcd snapshot.'],
  ['packed zeros', gzipSync(Buffer.alloc(4_000_000)), 'contains no etcd snapshot.'],
  ['an archive without a snapshot', gzipSync(gzipSync('no snapshot')), 'contains no etcd snapshot.'],
  ['a snapshot that is cut off', snapshot.subarray(0, 5000), 'is truncated'],
  ['a truncated gzip file', gzipSync(snapshot).subarray(0, 30), 'cannot be unpacked: unexpected end of file.'],
  ['a zip that is cut off', bytesOf('zip').subarray(0, 60), 'cannot be unpacked: it is truncated or corrupt.'],
  ['a truncated tar', plainTar.subarray(0, 6144), 'cannot be unpacked: it is truncated or corrupt.'],
  [
    'a tar with a corrupt header',
    Buffer.from(plainTar).fill('x', 0, 4),
    'cannot be unpacked: it is truncated or corrupt.',
  ],
  ['a zip with corrupt data', bytesOf('zip').fill(0xff, 34, 40), 'cannot be unpacked: it is truncated or corrupt.'],
  // Method 12 is bzip2.
  [
    'a zip with another method',
    bytesOf('zip').fill(12, 82, 83),
    'contains s.db, which uses an unsupported compression method',
  ],
  [
    'an archive with several snapshots',
    bytesOf('twoTgz'),
    'contains several snapshots (s.db, t.db). Unpack it and use one at a time, oldest first.',
  ],
  ['a password-protected zip', bytesOf('zipLocked'), 'contains s.db, which is protected by a password'],
  ['age', Buffer.from('age-encryption.org/v1\n'), 'is encrypted with age: decrypt it first with age -d.'],
  ['the database of k3s without etcd', Buffer.from('SQLite format 3\0'), 'ETCDSCOPE_KUBECONFIG'],
  ['a file that is too large to unpack', bomb, 'set TMPDIR'],
  [
    'too many nested archives',
    [1, 2, 3, 4, 5].reduce((bytes) => gzipSync(bytes), snapshot),
    'has too many nested archives',
  ],
])('rejects %s with a one-line message', async (_, bytes, why) => {
  const path = await writeInput(bytes)
  const result = opened(path, { roomBytes: 1_000_000 })
  await expect(result).rejects.toThrow(why)
  await expect(result).rejects.toThrow(path)
  await expect(result).rejects.not.toThrow(/ --\w|\n/)
})

it('rejects a missing file, a device and an unrelated directory', async () => {
  if (isPosix) await expect(opened('/dev/null')).rejects.toThrow('Save it to a file first')
  await expect(opened(join(folder, 'none.db'))).rejects.toThrow('does not exist')
  await expect(opened(folder)).rejects.toThrow('Specify a snapshot file')
  expect(existsSync(join(temporary, 'copied'))).toBe(false)
})

it('rejects a stream that is far longer than its database header states', async () => {
  const zeros = gzipSync(Buffer.alloc(16 * 1024 ** 2))
  const path = await writeInput(Buffer.concat([gzipSync(database), ...Array(200).fill(zeros)]))
  await expect(opened(path, { roomBytes: 300 * 1024 ** 2 })).rejects.toThrow('far longer than its database header')
})

it('finds a backup beside a file whose name is not UTF-8, and beside one that is still being written', async () => {
  await utimes(await writeInput(snapshot, 'etcd-1.db'), 1, new Date(Date.now() - 3_600_000))
  await writeFile(Buffer.from(`${folder}/notes-\xe9.txt`, 'latin1'), 'notes')
  const part = await writeInput(database, 'etcd-2.db.part')
  expect((await opened(folder)).entry).toBe('etcd-1.db')
  await utimes(part, 1, new Date(Date.now() - 600_000))
  expect((await opened(folder)).entry).toBe('etcd-2.db.part')
})

it('does not pass over a backup whose name is not UTF-8', async () => {
  await writeFile(Buffer.from(`${folder}/\xe9.db`, 'latin1'), snapshot)
  await expect(opened(folder)).rejects.toThrow('name is not UTF-8')
})

it('reads a database at a known path, however many other files there are', async () => {
  await mkdir(join(folder, 'member/snap'), { recursive: true })
  await writeInput(database, 'member/snap/db')
  for (let file = 0; file <= 10_000; file++) writeFileSync(join(folder, 'member', String(file)), '')
  expect((await opened(folder)).entry).toBe('member/snap/db')
})
