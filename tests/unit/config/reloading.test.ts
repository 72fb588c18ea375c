// @module-tag openssl

import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readTls } from '@/lib/config/file/tlsFiles'
import { makeCertificates } from '../../support/network/certificates'

it('keeps the last valid TLS files during a partial update, and follows a symlink swap', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdscope-reload-'))
  onTestFinished(() => {
    vi.useRealTimers()
    rmSync(folder, { recursive: true })
  })
  const generate = (name: string) => {
    mkdirSync(join(folder, name))
    return makeCertificates(join(folder, name))
  }
  const [old, next] = await Promise.all([generate('old'), generate('next')])
  vi.useFakeTimers()
  symlinkSync('old', join(folder, 'data'))
  const file = (name: string) => ({ subject: name, path: `data/${name}` })
  const tls = readTls(
    {
      ca: file('ca.crt'),
      cert: file('client.crt'),
      key: file('client.key'),
      serverName: null,
      insecureSkipVerify: false,
    },
    folder,
  )

  const updates: [string, () => void][] = [
    ['client.key', () => writeFileSync(old.clientCertFile, next.clientCert)],
    ['client.key', () => rmSync(old.clientKeyFile)],
    ['client.crt', () => writeFileSync(old.clientCertFile, next.clientCert.subarray(0, 200))],
    ['ca.crt', () => writeFileSync(old.caFile, '')],
    ['truncated', () => writeFileSync(old.caFile, Buffer.concat([next.ca, old.ca.subarray(0, 200)]))],
  ]
  for (const [cause, update] of updates) {
    update()
    vi.runAllTimers()
    expect(tls).toMatchObject({
      ca: old.ca,
      cert: old.clientCert,
      key: old.clientKey,
      reloadError: expect.stringContaining(cause),
    })
  }

  symlinkSync('next', join(folder, 'staged'))
  renameSync(join(folder, 'staged'), join(folder, 'data'))
  vi.runAllTimers()
  expect(tls).toMatchObject({ ca: next.ca, cert: next.clientCert, key: next.clientKey, reloadError: undefined })
})
