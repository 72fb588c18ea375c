import { spawn } from 'node:child_process'
import { connectMember, linearizableRead } from '@/lib/etcd'
import { freePorts } from '../network/freePorts'
import { until } from '../until'
import type { EtcdCluster } from './etcdServer'
import { clusterSettings } from './etcdSettings'

export interface GrpcProxy {
  readonly endpoint: string
  stop(): Promise<void>
}

/** Starts etcd's gRPC proxy for a cluster that does not use TLS. The proxy is killed when the test process exits. */
export async function startGrpcProxy(binary: string, cluster: EtcdCluster): Promise<GrpcProxy> {
  const [port] = await freePorts(1)
  const members = cluster.endpoints.map((url) => new URL(url).host).join(',')
  const flags = ['grpc-proxy', 'start', `--endpoints=${members}`, `--listen-addr=127.0.0.1:${port}`]
  // The proxy connects to its own advertised address, which would otherwise be on port 23790.
  flags.push(`--advertise-client-url=127.0.0.1:${port}`)
  const child = spawn(binary, flags, { stdio: 'ignore' })
  const killAtExit = () => child.kill('SIGKILL')
  process.on('exit', killAtExit)
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const endpoint = `http://127.0.0.1:${port}`
  const stop = async () => {
    process.off('exit', killAtExit)
    child.kill('SIGKILL')
    await exited
  }
  const connection = connectMember(endpoint, clusterSettings([endpoint]))
  try {
    await until('the proxy to respond', () =>
      linearizableRead(connection).then(
        () => true,
        () => false,
      ),
    )
  } catch (error) {
    await stop()
    throw error
  } finally {
    connection.close()
  }
  return { endpoint, stop }
}
