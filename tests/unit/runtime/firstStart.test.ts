import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { isAtDesktop, recordFirstStart, untilClustersAreListed } from '@/lib/runtime/firstStart'

const terminal = { isTTY: true }

it.each([
  ['X11', 'linux', { DISPLAY: ':0' }, true],
  ['Wayland', 'linux', { WAYLAND_DISPLAY: 'wayland-0' }, true],
  ['WSL', 'linux', { WSL_DISTRO_NAME: 'Debian' }, true],
  ['macOS', 'darwin', {}, true],
  ['Windows', 'win32', { CI: 'false' }, true],
  ['a server or a container', 'linux', { DISPLAY: '' }, false],
  ['SSH with X11 forwarding', 'linux', { DISPLAY: 'localhost:10.0', SSH_CONNECTION: '::1 50000 ::1 22' }, false],
  ['SSH to a Mac', 'darwin', { SSH_TTY: '/dev/ttys001' }, false],
  ['CI', 'darwin', { CI: 'true' }, false],
])('recognizes whether %s is a desktop', (_name, platform, env, expected) => {
  expect(isAtDesktop({ platform, env, stdin: terminal, stdout: terminal })).toBe(expected)
})

it.each(['stdin', 'stdout'])('is not interactive if %s is redirected', (stream) => {
  expect(isAtDesktop({ platform: 'darwin', env: {}, stdin: terminal, stdout: terminal, [stream]: {} })).toBe(false)
})

it('has one first start for the demo and one for clusters, and none if it cannot be noted', () => {
  const dataDir = mkdtempSync(path.join(tmpdir(), 'etcdscope-first-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const starts = [true, true, false, false, true].map((demo) => recordFirstStart({ dataDir, demo }))
  expect(starts).toEqual([true, false, true, false, false])
  expect(recordFirstStart({ dataDir: path.join(dataDir, 'missing'), demo: false })).toBe(false)
})

it('waits until the cluster has replaced the demo, but not forever', async () => {
  const [demo, prod] = [{ name: 'demo', demo: true }, { name: 'prod' }]
  const settings = { clusters: [{ name: 'prod', isSaved: true }] }
  const clock = { sleep: async () => {} }
  const lists = [[], [demo], [demo, prod], [prod], []]
  await untilClustersAreListed(settings, { clusters: async () => lists.shift() }, clock)
  expect(lists).toEqual([[]])
  const failing = { clusters: () => Promise.reject(new Error('closed')) }
  await expect(untilClustersAreListed(settings, failing, clock)).resolves.toBeUndefined()
})
