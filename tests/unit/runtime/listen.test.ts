import { createServer, type Server } from 'node:http'
import { afterEach, describe, expect, it } from 'vitest'
import { listen } from '@/lib/runtime/listen'

const servers: Server[] = []
function server(): Server {
  const created = createServer()
  servers.push(created)
  return created
}
afterEach(async () => {
  await Promise.all(servers.splice(0).map((one) => new Promise((resolve) => one.close(resolve))))
})

const host = '127.0.0.1'

describe('listen', () => {
  it('uses any free port for port 0', async () => {
    expect(await listen(server(), { host, port: 0, portGiven: true })).toBeGreaterThan(0)
  })

  it('tries the next port if the default is taken', async () => {
    const taken = await listen(server(), { host, port: 0, portGiven: true })
    expect(await listen(server(), { host, port: taken, portGiven: false })).toBeGreaterThan(taken)
  })

  it('fails if the configured port is taken', async () => {
    const port = await listen(server(), { host, port: 0, portGiven: true })
    await expect(listen(server(), { host, port, portGiven: true })).rejects.toThrow(
      `PORT ${port} on 127.0.0.1 is already in use. Choose another port.`,
    )
  })

  it('falls back from :: to 0.0.0.0 on a machine without IPv6', async () => {
    const ipv4Only = server()
    const [hosts, listenOn] = [[] as string[], ipv4Only.listen.bind(ipv4Only)]
    ipv4Only.listen = (options, done) => {
      hosts.push(options.host)
      if (options.host !== '::') return listenOn({ ...options, host }, done)
      ipv4Only.emit('error', Object.assign(new Error('address family not supported'), { code: 'EAFNOSUPPORT' }))
    }
    expect(await listen(ipv4Only, { host: '::', port: 0, portGiven: true })).toBeGreaterThan(0)
    expect(hosts).toEqual(['::', '0.0.0.0'])
  })

  it('fails if the host is not an address of this machine', async () => {
    await expect(listen(server(), { host: '192.0.2.1', port: 0, portGiven: true })).rejects.toThrow(
      'HOST 192.0.2.1 is not an address of this machine.',
    )
  })
})
