import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import http from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import path from 'node:path'
import { type Duplex, pipeline } from 'node:stream'
import { startEtcd } from '../etcd/etcdServer'
import { freePorts } from '../network/freePorts'
import { startControlPlane } from './controlPlane'
import { createKubelet, createObjects, nodeAndPod } from './kubelet'

/** Endpoints cannot have a loopback address. This one is never dialled, because the tunnel maps it to loopback. */
const podIp = '192.0.2.10'

/**
 * A real API server on three real etcd members, which appear as kubeadm's static Pods. A stand-in for the kubelet serves
 * their port forwards and logs. As with Konnectivity, the API server reaches Nodes and Pods only through a tunnel.
 */
export async function startKubeadmCluster({ withControllers = false, certificateDays = 2, failover = false } = {}) {
  const metricsPorts = await freePorts(3)
  const memberArgs = metricsPorts.map((port) => [`--listen-metrics-urls=http://127.0.0.1:${port}`])
  const etcd = await startEtcd({ version: '3.5', members: 3, tls: 'server', memberArgs, certificateDays, failover })
  const pods = etcd.members.map((member, index) => ({ member, host: '127.0.0.1', port: metricsPorts[index] ?? 0 }))
  const { server: kubelet, forwards, cutOff } = createKubelet(etcd.folder, pods)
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

  await createObjects(plane, ...pods.flatMap((pod) => nodeAndPod(pod, kubeletPort)))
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
      await createObjects(
        plane,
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
      for (const server of [kubelet, tunnel]) server.close()
      await plane.stop()
    },
  }
}
