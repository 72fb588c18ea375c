import { expect, it } from 'vitest'
import { parseLog, zapLine } from '../../support/history/recordedLogs'

/** tests/integration/doctor/distributions.test.ts has the lines of a real temporary etcd. */

const at = Date.parse('2026-12-26T16:00:00.123Z')
const line = (message: string, fields = {}) => zapLine(at, message, { level: 'info', ...fields })
const dataOf = (program: string, name: string) => `/var/lib/rancher/${program}/server/db/${name}`
const start = (dir: string) => line('starting an etcd server', { 'data-dir': dir, 'force-new-cluster': true })
const stop = (dir: string) => line('closed etcd server', { 'data-dir': dir })
const election = line('raft.node: a1 elected leader a1 at term 3')
const crash = line('failed to open WAL', { level: 'fatal' })
const journal = (writer: string, ...lines: string[]) => lines.map((one) => `Dec 26 16:00:00 cp1 ${writer}: ${one}`)
const kindsOf = (...lines: (string | string[])[]) => parseLog(lines.flat()).entries.map(({ kind }) => kind)
const [copy, own] = [dataOf('k3s', 'etcd-tmp'), dataOf('k3s', 'etcd')]

it('skips the lines from the start of the temporary etcd to its end', () => {
  expect(kindsOf(start(copy), election, stop(copy))).toEqual([])
  expect(kindsOf(start(copy), election, stop(copy), election)).toEqual(['leader-elected'])
})

it.each([own, '/var/lib/etcd-tmp'])('keeps a forced start in %s', (dir) => {
  expect(kindsOf(start(dir), election, stop(dir))).toEqual(['starting', 'leader-elected', 'stopped'])
})

it('keeps the member if it starts before the temporary etcd has closed', () => {
  expect(kindsOf(start(copy), election, start(own), stop(copy), election)).toEqual(['starting', 'leader-elected'])
})

it('keeps the lines of the next process if the temporary etcd was killed', () => {
  expect(kindsOf(journal('k3s[7]', start(copy), election), journal('k3s[8]', election))).toEqual(['leader-elected'])
})

it('recognizes the temporary etcd by its database if a pager has cut the start line', () => {
  const opened = (dir: string) => line('opened backend db', { path: `${dir}/member/snap/db` })
  expect(kindsOf(opened(copy), election, opened(own), election)).toEqual(['other', 'leader-elected'])
})

it('keeps a crash on k3s, because the member then cannot start either', () => {
  const exit = 'k3s.service: Main process exited, code=exited, status=1/FAILURE'
  expect(kindsOf(journal('k3s[7]', start(copy), crash), journal('systemd[1]', exit))).toEqual([
    'fatal',
    'process-exited',
  ])
  expect(kindsOf(start(copy), 'panic: freepages: failed to get all reachable pages')).toEqual(['panic'])
})

it('takes no line of RKE2 for one of the member, which runs in a Pod', () => {
  expect(kindsOf(journal('rke2[7]', election, crash))).toEqual([])
  expect(kindsOf(start(dataOf('rke2', 'etcd-tmp')), crash, 'panic: failed to recover v3 backend')).toEqual([])
})
