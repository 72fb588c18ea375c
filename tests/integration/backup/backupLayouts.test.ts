import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { deflateSync, gunzipSync, gzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { runCli } from '../../support/product/runCli'

/** Checks real snapshots in the folders and archives that distributions write, without a history. */

const fixture = (name: string) =>
  gunzipSync(readFileSync(path.resolve(import.meta.dirname, `../../fixtures/snapshots/${name}.db.gz`)))
const snapshot = fixture('etcd-3.5')
const database = snapshot.subarray(0, -32)

/** Writes the files into `backup`, each a day newer than the one before, and returns the folder around it. */
function layout(files: Record<string, Buffer | string>): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-layout-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [index, [name, content]] of Object.entries(files).entries()) {
    const file = path.join(folder, 'backup', name)
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(file, content)
    utimesSync(file, 1_780_000_000 + index * 86_400, 1_780_000_000 + index * 86_400)
  }
  return folder
}
const tar = (folder: string, ...flags: string[]) =>
  execFileSync('tar', [...flags, '-C', path.join(folder, 'backup'), '-cf', '-', '.'], { maxBuffer: 1 << 26 })
async function check(file: string, ...flags: string[]) {
  const { code, out } = await runCli(['check-backup', file, '--json', ...flags], { env: { PATH: process.env.PATH } })
  return { code, ...JSON.parse(out) }
}
const checkBytes = (bytes: Buffer | string, ...flags: string[]) =>
  check(path.join(layout({ file: bytes }), 'backup/file'), ...flags)

const delta = gzipSync('[{"etcdEvent":{"kv":{"key":"YQ=="}},"time":"2026-01-01T00:00:00Z"}]')

it.each([
  ['Kubespray', () => ({ 'snapshot.db': snapshot, 'member/snap/db': database.subarray(0, 8192) }), 'snapshot.db'],
  [
    'OpenShift',
    () => ({
      'snapshot_1.db': snapshot,
      'static_kuberesources_1.tar.gz': tar(layout({ 'pod.yaml': 'kind: Pod' }), '-z'),
    }),
    'snapshot_1.db',
  ],
  [
    'kOps',
    () => ({ 'main/1/etcd.backup.gz': gzipSync(snapshot), 'main/1/_etcd_backup.meta': '{}' }),
    'main/1/etcd.backup.gz',
  ],
  [
    'Gardener',
    () => ({ 'v2/Full-0-101.zlib': deflateSync(snapshot), 'v2/Incr-102-103.gz': delta }),
    'v2/Full-0-101.zlib',
  ],
])('finds and names the snapshot in the folder and the archive of %s', async (_name, files, entry) => {
  const folder = layout(files())
  expect(await check(path.join(folder, 'backup'))).toMatchObject({
    verdict: 'good',
    snapshot: { entry, hasChecksum: true },
  })
  expect(await checkBytes(tar(folder, '-z'))).toMatchObject({ verdict: 'good', snapshot: { entry: `./${entry}` } })
  const report = await runCli(['analyze', path.join(folder, 'backup'), '-o', path.join(folder, 'report.html')])
  expect(report.err).toContain(`${entry}. An etcd snapshot.`)
})

it('checks the newest backup of a folder, even if only an older one is intact', async () => {
  const result = await check(path.join(layout({ 'b.db': snapshot, 'a.db': snapshot.subarray(0, 9000) }), 'backup'))
  expect(result).toMatchObject({ verdict: 'bad', problems: [expect.stringMatching(/^a\.db in .* is truncated/)] })
})

it.each([
  ['etcd-0101.db', 'etcd-0102.db', '', 'bad'],
  ['etcd-0101.db', 'latest.db.gz', gzipSync(''), 'bad'],
  ['1/snapshot', '2/snapshot', 'Error: context deadline exceeded', 'unknown'],
  ['member/snap/db', 'snapshot.db', '', 'bad'],
])('does not fall back to %s if a failed job has left %s', async (older, newer, content, verdict) => {
  const result = await check(path.join(layout({ [older]: snapshot, [newer]: content }), 'backup'))
  expect(result).toMatchObject({ verdict, problems: [expect.stringContaining(newer)] })
})

it("does not accept a member's database in place of the truncated snapshot beside it", async () => {
  const folder = layout({ 'member/snap/db': database, 'snapshot.db': snapshot.subarray(0, 20_480) })
  for (const result of [await check(path.join(folder, 'backup')), await checkBytes(tar(folder))])
    expect(result).toMatchObject({ verdict: 'bad', problems: [expect.stringMatching(/snapshot\.db in .*truncated/)] })
})

it.each([
  ['a delta snapshot', () => delta, 'delta snapshot of Gardener'],
  ['LZW', () => Buffer.from('000100000000000020', 'hex'), "Gardener's LZW"],
  ["GnuPG's default key", () => Buffer.from('845e03a1b2c3d4', 'hex'), 'gpg -d'],
  ['unknown encryption', () => Buffer.from('8f3a11c07be2', 'hex'), 'If it is encrypted'],
  ['a snapshot that has lost its checksum', () => database, 'lost its checksum'],
])('does not check %s, and says why', async (_name, bytes, why) => {
  expect(await checkBytes(bytes())).toMatchObject({
    code: 1,
    verdict: 'unknown',
    problems: [expect.stringContaining(why)],
  })
})

it.runIf(process.platform === 'linux').each(['gnu', 'posix'])(
  'does not blame a sparse file in a %s archive, which only GNU tar writes',
  async (format) => {
    const folder = layout({ 'member/snap/db': database })
    truncateSync(path.join(folder, 'backup/member/snap/db'), database.length + 2 ** 20)
    const result = await checkBytes(tar(folder, '-S', `--format=${format}`))
    expect(result).toMatchObject({ verdict: 'unknown', problems: [expect.stringContaining('sparse file')] })
  },
)

it.each([
  ['an empty file', Buffer.alloc(0), 'is empty'],
  ['an empty gzip file', gzipSync(''), 'is empty'],
  ['a copy of a running member', fixture('torn-copy'), 'lacks records'],
])('finds %s bad', async (_name, bytes, why) => {
  expect(await checkBytes(bytes)).toMatchObject({
    verdict: 'bad',
    problems: [expect.stringContaining(why)],
    restore: null,
  })
})

it("dates a backup by its file if nothing else does, and keeps an old one's restore command", async () => {
  expect(await checkBytes(snapshot)).toMatchObject({
    verdict: 'good',
    age: expect.stringMatching(/ old, judging by the file's time/),
  })
  expect(await checkBytes(snapshot, '--max-age', '26 h')).toMatchObject({ code: 1, verdict: 'bad', restore: {} })
  expect(await runCli(['check-backup', 'x.db', '--max-age', 'soon'])).toMatchObject({
    code: 2,
    err: expect.stringContaining('--max-age'),
  })
})

// The revision and the number of keys are those that etcd 3.6.14 reported.
it.each([
  ['etcd-3.6', true],
  ['etcd-3.6-member', false],
])('reads %s', async (name, hasChecksum) => {
  expect(await checkBytes(fixture(name))).toMatchObject({
    verdict: 'good',
    revision: '86',
    keys: 62,
    snapshot: { version: '3.6', hasChecksum },
  })
})

// The revision and the number of keys are those that etcd 3.7.1 reported.
it('reads etcd-3.7', async () => {
  expect(await checkBytes(fixture('etcd-3.7'))).toMatchObject({
    verdict: 'good',
    revision: '80',
    keys: 42,
    snapshot: { version: '3.7', hasChecksum: true },
  })
})
