import type { Socket } from 'node:net'
import type { ChannelCredentials } from '@grpc/grpc-js'

/**
 * Returns a function that destroys the sockets of a channel with these credentials, and any that connect later.
 * grpc-js leaves the socket open if a channel is closed during its handshake.
 */
export function trackSockets(credentials: ChannelCredentials): () => void {
  const sockets = new Set<Socket>()
  let isDestroyed = false
  const createConnector = credentials._createSecureConnector.bind(credentials)
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args)
    const connect = connector.connect.bind(connector)
    connector.connect = (socket) => {
      // grpc-js destroys the socket after a rejection.
      if (isDestroyed) return Promise.reject(new Error('The channel is closed.'))
      sockets.add(socket.once('close', () => sockets.delete(socket)))
      return connect(socket)
    }
    return connector
  }
  return () => {
    isDestroyed = true
    for (const socket of sockets) socket.destroy()
  }
}
