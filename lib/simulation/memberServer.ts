import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server as Listener, type Socket } from 'node:net'
import { Server, ServerCredentials, type ServiceDefinition, type UntypedServiceImplementation } from '@grpc/grpc-js'
import { handleHttp } from './http'
import { authService } from './services/auth'
import { keyValueService } from './services/keyValue'
import { leaseService } from './services/lease'
import { maintenanceService } from './services/maintenance'
import type { Method, ServiceContext } from './services/node'
import { watchService } from './services/watch'

/**
 * One member's client port. As in etcd, it serves gRPC and plain HTTP, which are distinguished by their first bytes.
 *
 * With etcdctl 3.4, give endpoints without `http://`. Otherwise it sends an authority for Status, HashKV and Alarm that
 * Node's HTTP/2 rejects. etcdctl 3.5 works either way.
 */

export interface MemberServer {
  /** Resets all open connections. The member keeps running. */
  resetConnections(): void
  /** While the member is down, connections are reset immediately. The port stays bound. */
  setDown(isDown: boolean): void
  close(): Promise<void>
}

/** Every HTTP/2 connection starts with these bytes. */
const http2Preface = 'PRI '
const messageLimitBytes = 64 * 1024 * 1024

/** Binds a port before its server exists, because members need each other's addresses from the start. */
export function bind(port: number): Promise<{ readonly listener: Listener; readonly port: number }> {
  const listener = createServer({ noDelay: true })
  return new Promise((resolve, reject) => {
    listener.once('error', reject)
    // The address of a server that listens on a TCP port is always an AddressInfo.
    listener.listen(port, '127.0.0.1', () => resolve({ listener, port: (listener.address() as AddressInfo).port }))
  })
}

export function serve(listener: Listener, node: ServiceContext, random: () => number): MemberServer {
  let startedMs = node.cluster.clock.nowMs()
  const grpc = new Server({
    'grpc.max_receive_message_length': messageLimitBytes,
    'grpc.max_send_message_length': messageLimitBytes,
  })
  const methods = [
    ...keyValueService(node),
    ...watchService(node),
    ...leaseService(node, random),
    ...maintenanceService(node),
    ...authService(node),
  ]
  grpc.addService(definitionOf(methods), implementationOf(methods))
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure())
  const http = createHttpServer((request, response) => handleHttp(node, startedMs, request, response))
  const sockets = new Set<Socket>()
  let isDown = false

  const resetConnections = () => {
    for (const socket of sockets) socket.resetAndDestroy()
    sockets.clear()
  }
  listener.on('connection', (socket: Socket) => {
    socket.on('error', () => undefined)
    if (isDown) return void socket.resetAndDestroy()
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))
    socket.once('readable', () => {
      const first: Buffer | null = socket.read()
      if (first === null) return
      socket.unshift(first)
      if (first.toString('latin1', 0, http2Preface.length) === http2Preface) injector.injectConnection(socket)
      else http.emit('connection', socket)
    })
  })
  return {
    resetConnections,
    setDown(down) {
      isDown = down
      if (down) resetConnections()
      else startedMs = node.cluster.clock.nowMs()
    },
    async close() {
      const closed = new Promise<void>((done) => listener.close(() => done()))
      resetConnections()
      injector.destroy()
      grpc.forceShutdown()
      http.close()
      await closed
    },
  }
}

const asIs = (bytes: Buffer) => bytes
const codec = { requestSerialize: asIs, requestDeserialize: asIs, responseSerialize: asIs, responseDeserialize: asIs }

function definitionOf(methods: readonly Method[]): ServiceDefinition {
  const entries = methods.map(({ path, streams }) => {
    return [path, { path, requestStream: streams, responseStream: streams, ...codec }]
  })
  return Object.fromEntries(entries)
}

function implementationOf(methods: readonly Method[]): UntypedServiceImplementation {
  return Object.fromEntries(methods.map(({ path, handle }) => [path, handle]))
}
