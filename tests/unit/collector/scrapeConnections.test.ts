// @module-tag openssl

import { once } from 'node:events'
import { copyFile, mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { expect, it, onTestFinished } from 'vitest'
import { etcdTransport } from '@/lib/collector/members/etcdTransport'
import { scrapedMemberId } from '@/lib/collector/members/metrics/memberScrape'
import { readTls } from '@/lib/config/file/tlsFiles'
import { clusterSettings } from '../../support/etcd/etcdSettings'
import { FakeClock } from '../../support/fakes/fakeClock'
import { makeCertificates } from '../../support/network/certificates'
import { until } from '../../support/until'

/** Serves metrics over mTLS. Each new connection reaches the next of `members`, as with a load balancer. */
async function serve(members: string[]) {
  const folder = await mkdtemp(`${tmpdir()}/etcdscope-scrapes-`)
  const files = await makeCertificates(folder)
  const [cert, key] = await Promise.all([files.serverCertFile, files.serverKeyFile].map((file) => readFile(file)))
  const [sockets, users, dropped] = [[], [], new Set()]
  const server = createServer(
    { cert, key, ca: files.ca, requestCert: true, keepAliveTimeout: 0 },
    ({ socket }, response) => {
      if (dropped.has(socket)) return socket.destroy()
      users.push(socket.getPeerCertificate().subject.CN)
      response.end(`etcd_server_id{server_id="${members[sockets.indexOf(socket) % members.length]}"} 1\n`)
    },
  ).on('secureConnection', (socket) => sockets.push(socket))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${server.address().port}`
  const named = (path) => ({ subject: 'tls', path })
  const tls = readTls(
    { ca: named(files.caFile), cert: named(files.clientCertFile), key: named(files.clientKeyFile), serverName: null },
    folder,
  )
  const transport = etcdTransport(clusterSettings([url], { tls }), new FakeClock(0))
  onTestFinished(() => {
    transport.close()
    server.close()
    return rm(folder, { recursive: true })
  })
  async function scrape(times: number) {
    const reached = []
    while (reached.length < times)
      reached.push(scrapedMemberId(await transport.scrape(url, new AbortController().signal)))
    return reached.join('')
  }
  return { scrape, sockets, users, dropped, files, tls }
}

it('keeps the connection to a member open', async () => {
  const { scrape, sockets } = await serve(['a'])
  await scrape(20)
  expect(sockets).toHaveLength(4)
})

it('keeps reaching every member behind a load balancer', async () => {
  const { scrape } = await serve(['a', 'b', 'c'])
  expect(await scrape(12)).toBe('abcabcabcabc')
})

it('loses no scrape when the kept connection was closed', async () => {
  const { scrape, sockets, dropped } = await serve(['a'])
  await scrape(5)
  dropped.add(sockets.at(-1))
  expect(await scrape(2)).toBe('aa')
})

it('presents a rotated client certificate in the next scrape', async () => {
  const { scrape, users, files, tls } = await serve(['a'])
  await scrape(5)
  await copyFile(files.serverCertFile, files.clientCertFile)
  await copyFile(files.serverKeyFile, files.clientKeyFile)
  await until('the files to be read', () => !tls.cert.equals(files.clientCert))
  await scrape(1)
  expect(users.slice(-2)).toEqual(['root', 'etcd server'])
})
