// @module-tag openssl

import { once } from 'node:events'
import { copyFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import { serverTls } from '@/lib/config/server/serverTls'
import { createTlsServer } from '@/lib/http/tlsServer'
import { makeCertificates } from '../../support/network/certificates'
import { until } from '../../support/until'
import { temporaryFolder } from '../store/testDatabase'

it('serves a renewed certificate without a restart, and keeps the old one while the files do not match', async () => {
  const folder = temporaryFolder()
  const files = await makeCertificates(folder)
  const env = { ETCDSCOPE_TLS_CERT_FILE: files.serverCertFile, ETCDSCOPE_TLS_KEY_FILE: files.serverKeyFile }
  const warnings: string[] = []
  const certificate = serverTls(env, null, { cwd: folder, folder })
  const server = createTlsServer({}, { certificate, warn: (text) => warnings.push(text) }, () => {})
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const servedName = async () => {
    const socket = connect({ port: server.address().port, host: '127.0.0.1', rejectUnauthorized: false })
    await once(socket, 'secureConnect')
    const name = socket.getPeerCertificate().subject.CN
    socket.destroy()
    return name
  }
  expect(await servedName()).toBe('etcd server')

  copyFileSync(files.clientCertFile, files.serverCertFile)
  await until('a warning', async () => (await servedName()) && warnings.length > 0)
  expect(await servedName()).toBe('etcd server')
  expect(warnings).toEqual([expect.stringContaining('The previous one stays in use.')])

  writeFileSync(files.serverKeyFile, files.clientKey)
  await expect.poll(servedName).toBe('root')
})
