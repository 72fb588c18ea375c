import { describe, expect, it } from 'vitest'
import { ScopeError } from '@/lib/core/errors'
import { createLogin, type LoginThrough, loginOf } from '@/lib/etcd/login'
import { clusterSettings } from '../../support/etcdSettings'
import { FakeClock } from '../../support/fakeReaderClock'

const refused = new ScopeError('UNAUTHENTICATED', 'refused')
const unreachable = new ScopeError('UNREACHABLE', 'down')

function setUp() {
  const clock = new FakeClock()
  const asked: string[] = []
  const through = (name: string, answer: () => Promise<string | null>): LoginThrough => ({
    clock,
    authenticate: () => {
      asked.push(name)
      return answer()
    },
  })
  return { clock, asked, through, login: createLogin() }
}

describe('shared login', () => {
  it('logs in once for concurrent calls to different members', async () => {
    const { login, asked, through } = setUp()
    const tokens = ['a', 'b', 'c'].map((name) => login.token(through(name, async () => `token of ${name}`)))
    expect(await Promise.all(tokens)).toEqual(['token of a', 'token of a', 'token of a'])
    expect(asked).toEqual(['a'])
  })

  it('logs in only once more if many calls reject the same token', async () => {
    const { login, asked, through } = setUp()
    const renew = () => login.token(through('a', async () => `token ${asked.length}`))
    const old = await renew()
    login.drop(old)
    const renewed = await renew()
    login.drop(old)
    expect([old, renewed, await renew()]).toEqual(['token 1', 'token 2', 'token 2'])
  })

  it('lets the next connection log in if the first member is unreachable', async () => {
    const { login, asked, through } = setUp()
    const first = login.token(through('down', () => Promise.reject(unreachable)))
    const second = login.token(through('up', async () => 'token'))
    await expect(first).rejects.toBe(unreachable)
    expect([await second, asked]).toEqual(['token', ['down', 'up']])
  })

  it('does not wait forever for a hanging member', async () => {
    const { login, clock, through } = setUp()
    void login.token(through('hanging', () => new Promise(() => undefined)))
    const second = login.token(through('up', async () => 'token'))
    await clock.advance(2_000)
    expect(await second).toBe('token')
  })

  it('retries a rejected password only after a few seconds', async () => {
    const { login, asked, clock, through } = setUp()
    const attempt = () => login.token(through('a', () => Promise.reject(refused)))
    for (let i = 0; i < 3; i++) await expect(attempt()).rejects.toBe(refused)
    expect(asked).toHaveLength(1)
    await clock.advance(10_000)
    await expect(attempt()).rejects.toBe(refused)
    expect(asked).toHaveLength(2)
  })

  it('logs in again if authentication is enabled later', async () => {
    const { login, asked, through } = setUp()
    const answers = [null, 'token']
    const ask = () => login.token(through('a', async () => answers[asked.length - 1] ?? null))
    expect([await ask(), await ask()]).toEqual([null, null])
    login.drop(null)
    expect([await ask(), asked]).toEqual(['token', ['a', 'a']])
  })

  it('treats a token as new for one second, for lagging members', async () => {
    const { login, clock, through } = setUp()
    const token = await login.token(through('a', async () => 'token'))
    expect([login.isNew(token, clock.nowMs()), login.isNew('another', clock.nowMs())]).toEqual([true, false])
    await clock.advance(1_000)
    expect(login.isNew(token, clock.nowMs())).toBe(false)
  })

  it('keeps a separate login per settings object', () => {
    const settings = clusterSettings(['http://10.0.4.13:2379'])
    expect(loginOf(settings)).toBe(loginOf(settings))
    expect(loginOf(settings)).not.toBe(loginOf(clusterSettings(['http://10.0.4.13:2379'])))
  })
})
