import { readFileSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { auditWebhookFile } from '@/lib/format/auditWebhookFile'
import { startControlPlane } from '../../support/kubernetes/controlPlane'
import { freePorts } from '../../support/network/freePorts'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'

/** The control plane and the product are configured with snippets from this page of the manual. */

const manual = readFileSync(new URL('../../../docs/operations/audit-log.md', import.meta.url), 'utf8')
const blockFrom = (firstLine: string) => {
  const [block = ''] = manual.slice(manual.lastIndexOf('\n', manual.indexOf(firstLine)) + 1).split('\n\n')
  return block.replace(/^ {4}/gm, '')
}

export const users = ['alice', 'bob', 'robot', 'deployer'] as const
export type User = (typeof users)[number]
/** Two recordings of one control plane. `etcd` gets its audit events by webhook, and `apiserver` from the log file. */
export const clusters = ['etcd', 'apiserver'] as const
export type AuditedCluster = Awaited<ReturnType<typeof startAuditedCluster>>

export async function startAuditedCluster(level: string) {
  const plane = await startControlPlane({ users })
  onTestFinished(() => plane.stop())
  const file = (name: string) => path.join(plane.etcd.folder, name)
  const { ca, caFile, serverCertFile, serverKeyFile } = plane.etcd.certificates
  const agent = new Agent({ ca, keepAlive: true })
  onTestFinished(() => agent.destroy())

  function send(method: string, url: string, headers: Record<string, string>, body?: object) {
    return new Promise<{ status: number; cookie: string; body: string }>((resolve, reject) => {
      request(url, { method, agent, headers: { 'content-type': 'application/json', ...headers } }, (response) => {
        const cookie = response.headers['set-cookie']?.map((one) => one.split(';')[0]).join('; ') ?? ''
        text(response).then((body) => resolve({ status: response.statusCode ?? 0, cookie, body }), reject)
      })
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })
  }

  const [port] = await freePorts(1)
  const config = {
    externalUrl: `https://127.0.0.1:${port}`,
    tls: { certFile: serverCertFile, keyFile: serverKeyFile },
    clusters: [
      { name: 'etcd', endpoints: plane.etcd.endpoints, tls: { caFile } },
      { name: 'apiserver', kubernetes: { kubeconfig: plane.kubeconfig }, audit: { logFile: file('audit.log') } },
    ],
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  writeFileSync(file('audit.log'), '')
  const product = await startProduct({
    ETCDSCOPE_CONFIG: file('etcdscope.yaml'),
    ETCDSCOPE_SIGN_IN: '1',
    PORT: `${port}`,
  })
  onTestFinished(() => product.dispose())

  let cookie = ''
  async function api(route: string, body?: object): Promise<string> {
    const response = await send(body ? 'POST' : 'GET', `${product.address}/api/v1/${route}`, { cookie }, body)
    if (response.status !== 200) throw new Error(`${route}: ${response.status} ${response.body}`)
    cookie ||= response.cookie
    return response.body
  }
  const link = await until('the first admin link', () => /#link=([^&\s]+)/.exec(product.output.join('\n'))?.[1])
  await api('session/link', { link, name: 'admin', password: 'a long password for a test' })
  const { token } = JSON.parse(await api('tokens', { name: 'apiserver', role: 'sender' }))

  const url = `${config.externalUrl}/api/v1/clusters/etcd/audit-events`
  writeFileSync(file('webhook.yaml'), auditWebhookFile(url, true))
  writeFileSync(file('etcdscope-ca.crt'), ca)
  writeFileSync(file('etcdscope-token'), `${token}\n`)
  const exactRule = level === 'RequestResponse' ? `${blockFrom('- level: RequestResponse')}\n` : ''
  writeFileSync(file('policy.yaml'), blockFrom('apiVersion: audit').replace('  - level: Metadata', `${exactRule}$&`))
  const flags = [
    ...blockFrom('--audit-policy-file=/etc').replaceAll('/etc/kubernetes/audit', plane.etcd.folder).trim().split(/\s+/),
    `--audit-log-path=${file('audit.log')}`,
    '--audit-log-maxsize=1',
    '--audit-log-compress',
    // Open watches would otherwise delay a graceful stop by a minute.
    '--shutdown-watch-termination-grace-period=1s',
  ]
  const restartApiserver = () => plane.restartApiserver(flags, 'SIGTERM')
  await plane.restartApiserver(flags, 'SIGKILL')
  return { plane, product, file, send, api, restartApiserver }
}
