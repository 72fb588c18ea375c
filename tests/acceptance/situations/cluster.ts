import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { startControlPlane } from '../../support/kubernetes/controlPlane'
import { startWebhooks } from './webhooks'

/** A real control plane with a scheduler and an audit log, and a small client for it. */

export const people = ['alice', 'bob', 'carol', 'dave']
export const provisioner = 'system:serviceaccount:kube-system:csi-provisioner'
export const operator = 'system:serviceaccount:operators:ledger-operator'
export type Cluster = Awaited<ReturnType<typeof startCluster>>

const manual = readFileSync(new URL('../../../docs/operations/audit-log.md', import.meta.url), 'utf8')
const [documentedPolicy = ''] = manual.slice(manual.indexOf('    apiVersion: audit')).split('\n\n')

const agentOf = (user: string) =>
  user === operator ? 'ledger-operator/v1.0.0' : user.startsWith('system:node:') ? 'kubelet/v1.34.3' : 'kubectl/v1.34.3'

export async function startCluster(nodes: readonly string[]) {
  const folder = mkdtempSync(path.join(tmpdir(), 'situations-'))
  const file = (name: string) => path.join(folder, name)
  writeFileSync(file('policy.yaml'), documentedPolicy)
  const webhooks = await startWebhooks(folder)
  const plane = await startControlPlane({
    users: [...people, 'ci', provisioner, operator, ...nodes.map((name) => `system:node:${name}`)],
    withScheduler: true,
    apiserverFlags: [
      `--audit-policy-file=${file('policy.yaml')}`,
      `--audit-log-path=${file('audit.log')}`,
      ...webhooks.apiserverFlags,
    ],
  })
  const agent = new Agent({ ca: plane.etcd.certificates.ca, keepAlive: true, maxSockets: 24 })
  const stopping = new AbortController()

  function open(method: string, url: string, headers: Record<string, string>, body?: object) {
    const payload = body === undefined ? '' : JSON.stringify(body)
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const all = { 'content-type': type, 'content-length': Buffer.byteLength(payload), ...headers }
    return new Promise<IncomingMessage>((resolve, reject) => {
      request(`${plane.address}${url}`, { method, agent, headers: all }, resolve).on('error', reject).end(payload)
    })
  }
  const headersOf = (user: string) => ({ authorization: `Bearer token-of-${user}`, 'user-agent': agentOf(user) })

  /** Sends a request as the user. Unlike `call`, it does not throw for an error status. */
  async function send(user: string, method: string, url: string, body?: object, headers = {}) {
    const response = await open(method, url, { ...headersOf(user), ...headers }, body)
    return { code: response.statusCode ?? 0, body: JSON.parse(await text(response)) }
  }

  async function call(user: string, method: string, url: string, body?: object, headers = {}) {
    const response = await send(user, method, url, body, headers)
    if (response.code >= 300) throw new Error(`${method} ${url}: ${response.body.message}`)
    return response.body
  }

  /** Returns the objects of a collection by `namespace/name`, and keeps them current. */
  function mirror(url: string) {
    const objects = new Map()
    void (async () => {
      let version = ''
      // The API server ends a watch whose client is slow.
      while (!stopping.signal.aborted) {
        const response = await open(
          'GET',
          `${url}?watch=1&resourceVersion=${version}`,
          headersOf(`system:node:${nodes[0]}`),
        )
        for await (const line of createInterface({ input: response })) {
          const { type, object } = JSON.parse(line)
          if (type === 'ERROR') throw new Error(`The watch of ${url} failed: ${object.message}`)
          version = object.metadata.resourceVersion
          const id = `${object.metadata.namespace}/${object.metadata.name}`
          if (type === 'DELETED') objects.delete(id)
          else objects.set(id, object)
        }
      }
    })().catch((error) => {
      if (!stopping.signal.aborted) throw error
    })
    return objects
  }

  return {
    plane,
    webhooks,
    file,
    send,
    call,
    mirror,
    async stop() {
      stopping.abort()
      agent.destroy()
      await plane.stop()
      webhooks.stop()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
