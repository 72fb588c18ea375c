import { readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import https from 'node:https'
import { connect } from 'node:net'
import path from 'node:path'
import { WebSocketServer } from 'ws'
import type { EtcdMember } from '../etcd/etcdMember'
import type { ControlPlane } from './controlPlane'

/** An etcd member that appears as one of kubeadm's static Pods, with the address of its metrics port. */
interface StaticPod {
  readonly member: EtcdMember
  readonly host: string
  readonly port: number
}

/** A stand-in for the kubelet that serves port forwards and logs. `folder` has the server certificate. */
export function createKubelet(folder: string, pods: readonly StaticPod[]) {
  const forwards: { pod: string; close(): void }[] = []
  const cutOff = new Set<string>()
  const [cert, key] = ['server.crt', 'server.key'].map((name) => readFileSync(path.join(folder, name)))
  const server = https.createServer({ cert, key }, (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'https://kubelet')
    const pod = pods.find(({ member }) => pathname === `/containerLogs/kube-system/etcd-${member.name}/etcd`)
    if (pod === undefined) response.writeHead(404).end()
    else serveLog(pod.member, searchParams, response)
  })
  new WebSocketServer({ server, handleProtocols: () => 'v4.channel.k8s.io' }).on('connection', (socket, request) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'https://kubelet')
    const [pod, port] = [path.basename(pathname), Number(searchParams.get('port'))]
    const host = pods.find((one) => one.port === port || one.member.endpoint.endsWith(`:${port}`))?.host
    if (cutOff.has(pod) || host === undefined) return socket.terminate()
    forwards.push({ pod, close: () => socket.terminate() })
    // Channel 0 carries data and channel 1 errors. Each begins with the port in little-endian order.
    const send = (channel: number, data: Buffer) => socket.send(Buffer.concat([Buffer.of(channel), data]))
    for (const channel of [0, 1]) send(channel, Buffer.of(port & 255, port >> 8))
    const target = connect(port, host)
      .on('data', (data) => send(0, data))
      .on('error', ({ code, message }: NodeJS.ErrnoException) => {
        const reason = code === 'ECONNREFUSED' ? `dial tcp4 127.0.0.1:${port}: connect: connection refused` : message
        send(1, Buffer.from(`error forwarding port ${port} to pod ${pod}: ${reason}`))
      })
      .on('close', () => socket.close())
    socket.on('message', (data: Buffer) => target.write(data.subarray(1)))
    socket.on('close', () => target.destroy()).on('error', () => target.destroy())
  })
  return { server, forwards, cutOff }
}

/** Each run of the process is one container. A followed log stays open until its container exits. */
function serveLog(member: EtcdMember, query: URLSearchParams, response: ServerResponse): void {
  const run = member.logOffsets.length - (query.has('previous') ? 2 : 1)
  if (run < 0) return void response.writeHead(400).end()
  const sinceMs = Date.parse(query.get('sinceTime') ?? '') || 0
  let offset = member.logOffsets[run] ?? 0
  const send = () => {
    const hasExited = member.pid === null || run < member.logOffsets.length - 1
    const unsent = readFileSync(member.logFile).subarray(offset, member.logOffsets[run + 1])
    const length = unsent.lastIndexOf('\n') + 1
    offset += length
    for (const [line, time = ''] of unsent.toString('utf8', 0, length).matchAll(/^\{.*?"ts":"(.*?)".*\}$/gm)) {
      const atMs = Date.parse(time)
      if (atMs >= sinceMs) response.write(`${time.endsWith('Z') ? time : new Date(atMs).toISOString()} ${line}\n`)
    }
    if (hasExited || !query.has('follow')) response.end()
    else setTimeout(() => response.destroyed || send(), 200).unref()
  }
  response.flushHeaders()
  send()
}

export function nodeAndPod({ member: { name }, host, port }: StaticPod, kubeletPort: number): object[] {
  const command = ['etcd', `--listen-metrics-urls=http://${host}:${port}`, `--name=${name}`]
  return [
    {
      kind: 'Node',
      metadata: { name, annotations: { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///cri.sock' } },
      status: {
        addresses: [{ type: 'InternalIP', address: host }],
        daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
      },
    },
    {
      kind: 'Pod',
      metadata: { name: `etcd-${name}`, labels: { component: 'etcd' } },
      spec: {
        nodeName: name,
        tolerations: [{ operator: 'Exists' }],
        containers: [{ name: 'etcd', image: 'etcd', command }],
      },
    },
  ]
}

export const createObjects = (plane: ControlPlane, ...items: object[]) =>
  plane.kubectl(
    ['create', '--validate=false', '-n', 'kube-system', '-f', '-'],
    items.map((one) => JSON.stringify({ apiVersion: 'v1', ...one })).join('\n'),
  )
