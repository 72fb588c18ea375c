import { beforeEach, expect, it, vi } from 'vitest'
import { PluginBackoff } from '@/lib/apiserver/pluginBackoff'

const [firstMs, nightMs] = [5_000, 8 * 3_600_000]
let backoff: PluginBackoff
let [version, isReachable] = ['', true]
const signs = { server: 'server', kubeconfigVersion: () => version, isReachable: async () => isReachable }

beforeEach(() => {
  vi.useFakeTimers()
  backoff = new PluginBackoff()
  return () => {
    vi.useRealTimers()
    vi.unstubAllEnvs()
  }
})

function fail(): number {
  backoff.started()
  backoff.failed(signs)
  return backoff.pauseMs(firstMs)
}

async function probe(result: boolean): Promise<void> {
  isReachable = result
  vi.advanceTimersByTime(firstMs)
  await backoff.probe(signs, Date.now(), firstMs)
}

function sleep(): void {
  vi.setSystemTime(Date.now() + nightMs)
  vi.advanceTimersByTime(2_000)
}

it('allows about a dozen runs in a night on a desktop', () => {
  vi.stubEnv('DISPLAY', ':0')
  let runs = 0
  for (let atMs = 0; atMs < nightMs; atMs += fail()) runs++
  expect(runs).toBe(13)
})

// macOS and Windows always count as desktops.
it.runIf(process.platform === 'linux')('keeps the pause under five minutes on a server', () => {
  for (const name of ['DISPLAY', 'WAYLAND_DISPLAY', 'WSL_DISTRO_NAME', 'BROWSER']) vi.stubEnv(name, '')
  expect(Math.max(...Array.from({ length: 2_000 }, fail))).toBe(240_000)
})

it.each([
  ['waking', sleep],
  ['a change of the kubeconfig', () => (version += '+')],
  ['the return of the API server', () => probe(false).then(() => probe(true))],
])('allows one early run after %s', async (_, happen) => {
  expect([fail(), fail()]).toEqual([5_000, 10_000])
  await happen()
  expect([backoff.pauseMs(firstMs), fail()]).toEqual([5_000, 20_000])
})

it.each([true, false])('keeps its pause while the reachability stays %s', async (result) => {
  fail()
  fail()
  for (let count = 0; count < 30; count++) await probe(result)
  expect(backoff.pauseMs(firstMs)).toBe(10_000)
})

it.each([
  [false, 5_000],
  [true, 10_000],
])('allows a second run after waking only if the network was late (reachable: %s)', async (onWaking, pauseMs) => {
  fail()
  await probe(true)
  isReachable = onWaking
  sleep()
  expect(fail()).toBe(10_000)
  await probe(true)
  expect(backoff.pauseMs(firstMs)).toBe(pauseMs)
})

it.each([
  ['a kubeconfig that keeps changing', () => (version += '+')],
  ['a flapping VPN', () => probe(false).then(() => probe(true))],
])('limits the early runs for %s, until a user is back', async (_, happen) => {
  fail()
  for (let visit = 0; visit < 2; visit++) {
    fail()
    let runs = 0
    for (let count = 0; count < 20; count++) {
      await happen()
      if (backoff.pauseMs(firstMs) > firstMs) continue
      runs++
      fail()
    }
    expect(runs).toBe(3)
    fail()
    backoff.request()
  }
})

it('starts over after a credential has worked', () => {
  fail()
  backoff.reset()
  expect(fail()).toBe(5_000)
})
