import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import path from 'node:path'
import { type Duplex, pipeline } from 'node:stream'
import { WebSocketServer } from 'ws'
import { startEtcd } from '../etcd/etcdServer'
import { freePorts } from '../network/freePorts'
import { startControlPlane } from './controlPlane'

/** Endpoints cannot have a loopback address. This one is never dialled, because the tunnel maps it to loopback. */
const podIp = '192.0.2.10'

/**
 * A real API server on three real etcd members, which appear as kubeadm's static Pods. A stand-in for the kubelet serves
 * their port forwards and logs. As with Konnectivity, the API server reaches Nodes and Pods only through a tunnel.
 */
export async function startKubeadmCluster({ withControllers = false } = {}) {
  const metricsPorts = await freePorts(3)
  const memberArgs = metricsPorts.map((port) => [`--listen-metrics-urls=http://127.0.0.1:${port}`])
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'server', memberArgs })
  const { serverCertFile = '', serverKeyFile = '' } = etcd.certificates ?? {}
  const forwards: { pod: string; close(): void }[] = []
  const cutOff = new Set<string>()

  const kubelet = https.createServer(
    { cert: readFileSync(serverCertFile), key: readFileSync(serverKeyFile) },
    (request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'https://kubelet')
      const member = etcd.members.find(({ name }) => pathname === `/containerLogs/kube-system/etcd-${name}/etcd`)
      if (member === undefined || searchParams.has('previous')) return void response.writeHead(400).end()
      const lines = readFileSync(member.logFile, 'utf8').match(/^\{.*\}$/gm) ?? []
      response.end(lines.map((line) => `${new Date(JSON.parse(line).ts).toISOString()} ${line}\n`).join(''))
    },
  )
  new WebSocketServer({ server: kubelet, handleProtocols: () => 'v4.channel.k8s.io' }).on(
    'connection',
    (socket, request) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'https://kubelet')
      const [pod, port] = [path.basename(pathname), Number(searchParams.get('port'))]
      if (cutOff.has(pod) || !metricsPorts.includes(port)) return socket.terminate()
      forwards.push({ pod, close: () => socket.terminate() })
      // Channel 0 carries data and channel 1 errors. Each begins with the port in little-endian order.
      const send = (channel: number, data: Buffer) => socket.send(Buffer.concat([Buffer.of(channel), data]))
      for (const channel of [0, 1]) send(channel, Buffer.of(port & 255, port >> 8))
      const target = connect(port, '127.0.0.1')
        .on('data', (data) => send(0, data))
        .on('error', (error) => send(1, Buffer.from(`error forwarding port ${port}: ${error.message}`)))
        .on('close', () => socket.close())
      socket.on('message', (data: Buffer) => target.write(data.subarray(1))).on('close', () => target.destroy())
    },
  )
  await once(kubelet.listen(0, '127.0.0.1'), 'listening')
  const kubeletPort = (kubelet.address() as AddressInfo).port

  const tunnelled = new Set([kubeletPort])
  const tunnel = http.createServer().on('connect', (request, socket: Duplex) => {
    const port = Number(request.url?.split(':').at(-1))
    if (!tunnelled.has(port)) return socket.destroy()
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined)
  })
  const [udsName, egressFile] = [path.join(etcd.folder, 'tunnel'), path.join(etcd.folder, 'egress.json')]
  await once(tunnel.listen(udsName), 'listening')
  const egressSelections = [
    { name: 'cluster', connection: { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName } } } },
  ]
  writeFileSync(
    egressFile,
    JSON.stringify({ apiVersion: 'apiserver.k8s.io/v1beta1', kind: 'EgressSelectorConfiguration', egressSelections }),
  )
  const apiserverFlags = [`--egress-selector-config-file=${egressFile}`, '--disable-admission-plugins=ServiceAccount']
  const plane = await startControlPlane({ etcd, withControllers, apiserverFlags })

  const create = (...items: object[]) =>
    plane.kubectl(
      ['create', '--validate=false', '-n', 'kube-system', '-f', '-'],
      items.map((one) => JSON.stringify({ apiVersion: 'v1', ...one })).join('\n'),
    )
  await create(
    ...etcd.members.flatMap(({ name }, index) => [
      {
        kind: 'Node',
        metadata: { name, annotations: { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///cri.sock' } },
        status: {
          addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
          daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
        },
      },
      {
        kind: 'Pod',
        metadata: { name: `etcd-${name}`, labels: { component: 'etcd' } },
        spec: {
          nodeName: name,
          tolerations: [{ operator: 'Exists' }],
          containers: [
            { name: 'etcd', image: 'etcd', command: ['etcd', ...(memberArgs[index] ?? []), `--name=${name}`] },
          ],
        },
      },
    ]),
  )
  return {
    ...plane,
    metricsPorts,
    /** Every port forward that was opened. */
    forwards,
    /** The kubelet refuses new port forwards to these Pods. */
    cutOff,
    /** Exposes a loopback port as port 9090 of the Service kube-system/prometheus. */
    async addPrometheusService(port: number) {
      tunnelled.add(port)
      const metadata = { name: 'prometheus', namespace: 'kube-system' }
      await create(
        { kind: 'Pod', metadata, spec: { containers: [{ name: 'prometheus', image: 'prometheus' }] } },
        { kind: 'Service', metadata, spec: { ports: [{ name: 'web', port: 9090 }] } },
        {
          kind: 'Endpoints',
          metadata,
          subsets: [
            { addresses: [{ ip: podIp, targetRef: { kind: 'Pod', ...metadata } }], ports: [{ name: 'web', port }] },
          ],
        },
      )
      const status = JSON.stringify({ status: { podIP: podIp, podIPs: [{ ip: podIp }] } })
      await plane.kubectl(['patch', '-n', 'kube-system', 'pod/prometheus', '--subresource=status', '-p', status])
    },
    async stop() {
      await plane.stop()
      for (const server of [kubelet, tunnel]) server.close()
    },
  }
}
