import { describe, expect, it } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { createLogin, type LoginConnection, loginOf } from '@/lib/etcd/connection/login'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { FakeClock } from '../../support/fakes/fakeClock'

const rejected = new AppError('UNAUTHENTICATED', 'refused')
const unreachable = new AppError('UNREACHABLE', 'down')

function setUp() {
  const clock = new FakeClock()
  const attempts: string[] = []
  const connection = (name: string, respond: () => Promise<string | null>): LoginConnection => ({
    clock,
    authenticate: () => {
      attempts.push(name)
      return respond()
    },
  })
  return { clock, asked: attempts, through: connection, login: createLogin() }
}

describe('shared login', () => {
  it('logs in once for concurrent calls to different members', async () => {
    const { login, asked: attempts, through: connection } = setUp()
    const tokens = ['a', 'b', 'c'].map((name) => login.token(connection(name, async () => `token of ${name}`)))
    expect(await Promise.all(tokens)).toEqual(['token of a', 'token of a', 'token of a'])
    expect(attempts).toEqual(['a'])
  })

  it('logs in only once more if many calls reject the same token', async () => {
    const { login, asked: attempts, through: connection } = setUp()
    const renew = () => login.token(connection('a', async () => `token ${attempts.length}`))
    const old = await renew()
    login.drop(old)
    const renewed = await renew()
    login.drop(old)
    expect([old, renewed, await renew()]).toEqual(['token 1', 'token 2', 'token 2'])
  })

  it('lets the next connection log in if the first member is unreachable', async () => {
    const { login, asked: attempts, through: connection } = setUp()
    const first = login.token(connection('down', () => Promise.reject(unreachable)))
    const second = login.token(connection('up', async () => 'token'))
    await expect(first).rejects.toBe(unreachable)
    expect([await second, attempts]).toEqual(['token', ['down', 'up']])
  })

  it('does not wait forever for a hanging member', async () => {
    const { login, clock, through: connection } = setUp()
    void login.token(connection('hanging', () => new Promise(() => undefined)))
    const second = login.token(connection('up', async () => 'token'))
    await clock.advance(2_000)
    expect(await second).toBe('token')
  })

  it('retries a rejected password only after a few seconds', async () => {
    const { login, asked: attempts, clock, through: connection } = setUp()
    const attempt = () => login.token(connection('a', () => Promise.reject(rejected)))
    for (let i = 0; i < 3; i++) await expect(attempt()).rejects.toBe(rejected)
    expect(attempts).toHaveLength(1)
    await clock.advance(10_000)
    await expect(attempt()).rejects.toBe(rejected)
    expect(attempts).toHaveLength(2)
  })

  it('logs in again if authentication is enabled later', async () => {
    const { login, asked: attempts, through: connection } = setUp()
    const responses = [null, 'token']
    const getToken = () => login.token(connection('a', async () => responses[attempts.length - 1] ?? null))
    expect([await getToken(), await getToken()]).toEqual([null, null])
    login.drop(null)
    expect([await getToken(), attempts]).toEqual(['token', ['a', 'a']])
  })

  it('treats a token as new for one second, because a lagging member may not know it yet', async () => {
    const { login, clock, through: connection } = setUp()
    const token = await login.token(connection('a', async () => 'token'))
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
