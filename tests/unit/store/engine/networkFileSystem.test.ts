import { existsSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { rejectNetworkFileSystem } from '@/lib/store/sql/engine/networkFileSystem'
import { openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { isPosix } from '../../../support/isPosix'
import { temporaryFolder } from '../testDatabase'

const cifs = 0xff534d42n

describe('the network file system check', () => {
  it.each([
    ['NFS', 0x6969n, /\(NFS\).*Set DATABASE_URL to a file on a local disk, or to a PostgreSQL server \(postgresql:/],
    ['CephFS', 0x00c36400n, /\(CephFS\)/],
    ['CIFS', cifs, /\(CIFS\)/],
    ['CIFS as a signed number', BigInt.asIntN(32, cifs), /\(CIFS\)/],
    ['9p', 0x01021997n, /\(9p\)/],
  ])('rejects %s', (_, type, message) => {
    expect(() => rejectNetworkFileSystem('/data/record.db', () => type, 'linux')).toThrow(message)
  })

  it('rejects a new database on CephFS, but opens an existing one', () => {
    const path = join(temporaryFolder(), 'record.db')
    expect(() => rejectNetworkFileSystem(path, () => 0x00c36400n, 'linux')).toThrow(/CephFS/)
    writeFileSync(path, '')
    expect(() => rejectNetworkFileSystem(path, () => 0x00c36400n, 'linux')).not.toThrow()
  })

  it.each([
    ['ext4', 0xef53n],
    ['overlay', 0x794c7630n],
    ['tmpfs', 0x01021994n],
    ['FUSE, which may be local', 0x65735546n],
  ])('allows %s', (_, type) => {
    expect(() => rejectNetworkFileSystem('/data/record.db', () => type, 'linux')).not.toThrow()
  })

  it.each([
    ['\\\\server\\share\\record.db', /Windows share/],
    ['C:\\data\\record.db', null],
    ['\\\\?\\C:\\data\\record.db', null],
  ])('rejects only UNC paths on Windows: %s', (path, message) => {
    const open = () => rejectNetworkFileSystem(path, () => 0n, 'win32')
    if (message === null) expect(open).not.toThrow()
    else expect(open).toThrow(message)
  })

  it.runIf(isPosix)('checks the folder or the existing file before anything is written', () => {
    const folder = temporaryFolder()
    const [target, link] = [join(folder, 'on-the-share.db'), join(folder, 'record.db')]
    const checked: string[] = []
    const onShare = (path: string) => {
      checked.push(path)
      return 0x6969n
    }
    expect(() => openForWriting(link, onShare)).toThrow(/DATABASE_URL/)
    writeFileSync(target, '')
    symlinkSync(target, link)
    expect(() => openForWriting(link, onShare)).toThrow(/DATABASE_URL/)
    expect(checked).toEqual([folder, link])
    expect(existsSync(`${link}-wal`)).toBe(false)
  })

  it('opens the database if the file system type cannot be determined', () => {
    const db = openForWriting(join(temporaryFolder(), 'record.db'), () => {
      throw new Error('ENOSYS')
    })
    onTestFinished(() => db.close())
    expect(db.open).toBe(true)
  })
})
