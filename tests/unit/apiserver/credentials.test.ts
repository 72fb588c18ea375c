// @module-tag slow

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Plugin } from '@/lib/apiserver/execPlugin'
import { apiLimits as limits } from '@/lib/apiserver/limits'
import { credentialOf, dropCredential, noteOutcome, retryPlugins } from '@/lib/apiserver/pluginCredentials'
import { FakeClock } from '../../support/fakes/fakeClock'
import { isPosix } from '../../support/isPosix'
import { until } from '../../support/until'

let folder: string
let clock: FakeClock
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-login-'))
  clock = new FakeClock()
  writeFileSync(path.join(folder, 'runs'), '')
  return () => rmSync(folder, { recursive: true, force: true })
})

const runs = () => readFileSync(path.join(folder, 'runs'), 'utf8').length
const signIn = () => writeFileSync(path.join(folder, 'signed-in'), '')
const untilSignedIn = 'until [ -e signed-in ]; do sleep 0.02; done'
const print = (status: object = {}) => `printf %s '${JSON.stringify({ status: { token: 'a-token\n', ...status } })}'`
const get = (wanted: Plugin) => credentialOf(wanted, { clock, limits })

function plugin(script: string, more: Partial<Plugin> = {}): Plugin {
  return {
    command: 'sh',
    args: ['-c', `cd ${folder}; printf . >> runs; ${script}`],
    env: {},
    apiVersion: 'v1',
    cluster: undefined,
    mayUseInput: false,
    installHint: undefined,
    owner: 'the user u in config',
    ...more,
  }
}

describe.runIf(isPosix)('the credential of a plugin', () => {
  it.each([
    [3_600_000, 3_590_000],
    [8_000, 4_000],
    [-5_000, 1_000],
  ])('is reused if it expires in %d ms, and renewed after %d ms', async (expiresInMs, renewAfterMs) => {
    const wanted = plugin(print({ expirationTimestamp: new Date(clock.nowMs() + expiresInMs) }))
    expect(await Promise.all([get(wanted), get({ ...wanted })])).toMatchObject([{ token: 'a-token' }, { cert: null }])
    await clock.advance(renewAfterMs - 1)
    await get(wanted)
    expect(runs()).toBe(1)
    await clock.advance(1)
    await get(wanted)
    expect(runs()).toBe(2)
  })

  it('is renewed after a rejection, but not for every rejected request', async () => {
    const wanted = plugin(print())
    const first = await get(wanted)
    await clock.advance(86_400_000)
    expect(await get(wanted)).toBe(first)
    dropCredential(first)
    dropCredential(await get(wanted))
    await get(wanted)
    expect(runs()).toBe(2)
    await clock.advance(limits.pluginRetryMs)
    await get(wanted)
    expect(runs()).toBe(3)
  })
})

describe.runIf(isPosix)('a plugin that waits for a sign-in', () => {
  it('shows its prompt in a terminal, and has no time limit there', async () => {
    const terminal = { note: vi.fn(), progress: vi.fn() }
    const wanted = plugin(`printf 'Enter the code ABCD: ' >&2; ${untilSignedIn}; ${print()}`)
    const credential = credentialOf(wanted, { clock, limits, terminal })
    await until('the prompt', () => terminal.note.mock.calls.length > 0)
    expect(terminal.note).toHaveBeenCalledWith('Enter the code ABCD:')
    await clock.advance(3_600_000)
    signIn()
    expect(await credential).toMatchObject({ token: 'a-token' })
  })

  it('has its prompt logged without tokens, and delivers its credential to a later request', async () => {
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    onTestFinished(() => write.mockRestore())
    const prompt = 'Open https://login.example.com/device, enter ABCD. Old token: eyJhbGciOiJSUzI1NiIsImtpZCI6'
    const wanted = plugin(`echo '${prompt}' >&2; ${untilSignedIn}; ${print()}`)
    const failure = get(wanted).catch(String)
    await until('the two deadlines and the timer of the prompt', () => clock.sleepers === 3)
    await clock.advance(limits.credentialMs)
    expect(await failure).toMatch(/A sign-in may be needed.* plugin sh of the user u in config has not finished/)
    expect(write).toHaveBeenCalledWith('sh: Open https://login.example.com/device, enter ABCD. Old token: …\n')
    signIn()
    expect(await get(wanted)).toMatchObject({ token: 'a-token' })
    expect(runs()).toBe(1)
  })

  it('is restarted, so that it finds a sign-in that happened elsewhere', async () => {
    const wanted = plugin(`[ -e signed-in ] || { printf . >> runs; exec sleep 600; }; ${print()}`)
    void get(wanted).catch(() => null)
    await until('the plugin to wait', () => runs() === 2)
    signIn()
    await clock.advance(limits.pluginRunMs - 1)
    const failure = get(wanted).catch(String)
    await clock.advance(1)
    expect(await failure).toContain('was stopped')
    await clock.advance(limits.pluginRetryMs)
    expect(await get(wanted)).toMatchObject({ token: 'a-token' })
  })
})

describe.runIf(isPosix)('a plugin that fails', () => {
  it.each([
    [
      'has the exit code and last error line',
      'echo first >&2; echo "Token has expired, run aws sso login" >&2; exit 255',
      /exit code 255, "Token has expired, run aws sso login"/,
    ],
    ['hides a printed key', 'echo "bad key AKIAIOSFODNN7EXAMPLEAKIAIOSFODNN7" >&2; exit 1', /"bad key …"/],
    ['hides a key in a URL', 'echo "https://a.example/v1/AKIAIOSFODNN7EXAMPLEAKIAIOSFODNN7" >&2; exit 1', /v1…"/],
    ['reports invalid output', 'echo hello', /not a valid ExecCredential/],
  ])('has a message that %s', async (_, script, expected) => {
    await expect(get(plugin(script))).rejects.toThrow(expected)
  })

  it('runs again only after a pause', async () => {
    const wanted = plugin(`[ -e signed-in ] && ${print()}`)
    await expect(get(wanted)).rejects.toThrow('run kubectl')
    signIn()
    await expect(get(wanted)).rejects.toThrow('run kubectl')
    await clock.advance(limits.pluginRetryMs)
    expect(await get(wanted)).toMatchObject({ token: 'a-token' })
  })

  it.each([
    ['fails', 'exit 1'],
    ['returns a rejected token', print()],
  ])('doubles its pause if it %s, and runs early on request', async (_, script) => {
    const wanted = plugin(script)
    const useAfter = async (ms: number) => {
      await clock.advance(ms)
      const credential = await get(wanted).catch(() => null)
      dropCredential(credential)
      noteOutcome(credential, 'rejected')
      return runs()
    }
    const counts = []
    for (const ms of [0, 4_999, 1, 9_999, 1, 19_999, 1, 5_000]) counts.push(await useAfter(ms))
    expect(counts).toEqual([1, 1, 2, 2, 3, 3, 4, 4])
    retryPlugins()
    expect([await useAfter(0), await useAfter(60_000)]).toEqual([5, 5])
  })

  it('suggests what to install if it is missing', async () => {
    await expect(get(plugin('', { command: '/none/gke-gcloud-auth-plugin' }))).rejects.toThrow('gcloud components')
    await expect(get(plugin('', { command: '/none/x', installHint: 'Get x.' }))).rejects.toThrow(/not found.* Get x\./)
  })
})
