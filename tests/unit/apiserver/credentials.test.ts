import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runPlugin } from '@/lib/apiserver/execPlugin'
import { loadLogin } from '@/lib/apiserver/kubeconfig'

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-login-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function plugin(name: string, script: string): string {
  const file = path.join(folder, name)
  writeFileSync(file, `#!/bin/sh\n${script}\n`)
  chmodSync(file, 0o755)
  return file
}

function kubeconfig(user: object, cluster: object = {}): string {
  const file = path.join(folder, 'config')
  const content = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [{ name: 'k', cluster: { server: 'https://127.0.0.1:6443', ...cluster } }],
    users: [{ name: 'u', user }],
  }
  writeFileSync(file, JSON.stringify(content))
  return file
}

const login = (user: object, cluster?: object) =>
  loadLogin({ kubeconfig: kubeconfig(user, cluster), context: null } as Parameters<typeof loadLogin>[0])

describe('a kubeconfig', () => {
  it('produces impersonation headers for groups, UID and extras', async () => {
    const user = {
      token: 't',
      as: 'jane',
      'as-uid': 'u-1',
      'as-groups': ['ops', 'view'],
      'as-user-extra': { 'acme.example/reason': ['on call'] },
    }
    expect((await login(user)).headers).toEqual({
      'Impersonate-Group': ['ops', 'view'],
      'Impersonate-Uid': 'u-1',
      'Impersonate-Extra-acme.example%2Freason': ['on call'],
    })
  })

  it('passes the CA certificate from a file to its plugin', async () => {
    writeFileSync(path.join(folder, 'ca.crt'), 'a certificate')
    const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: 'x', provideClusterInfo: true }
    const { exec: completed } = await login({ exec }, { 'certificate-authority': 'ca.crt' })
    const caData = JSON.parse((completed as { env: [{ value: string }] }).env[0].value).spec.cluster[
      'certificate-authority-data'
    ]
    expect(Buffer.from(caData, 'base64').toString()).toBe('a certificate')
  })
})

describe('a credential plugin', () => {
  it('returns a token and its expiry time', async () => {
    const status = { token: 'a-token\n', expirationTimestamp: '2027-01-01T00:00:00Z' }
    const command = plugin('good', `printf %s '${JSON.stringify({ status })}'`)
    expect(await runPlugin({ command })).toEqual({
      token: 'a-token',
      cert: null,
      key: null,
      expiresMs: Date.parse(status.expirationTimestamp),
    })
  })

  it.each([
    [
      'has the exit code and last error line',
      'echo first >&2; echo "Token has expired, run aws sso login" >&2; exit 255',
      /exit code 255, "Token has expired, run aws sso login"/,
    ],
    ['hides a printed key', 'echo "bad key AKIAIOSFODNN7EXAMPLEAKIAIOSFODNN7" >&2; exit 1', /"bad key …"/],
    ['reports invalid output', 'echo hello', /not a valid ExecCredential/],
  ])('fails with a message that %s', async (_, script, expected) => {
    await expect(runPlugin({ command: plugin('bad', script) })).rejects.toThrow(expected)
  })

  it('suggests what to install if it is missing', async () => {
    await expect(runPlugin({ command: '/none/gke-gcloud-auth-plugin' })).rejects.toThrow(/gcloud components install/)
    await expect(runPlugin({ command: '/none/x', installHint: 'Get x.' })).rejects.toThrow(/was not found.* Get x\./)
  })
})
