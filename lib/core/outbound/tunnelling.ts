import type { Agent, ClientRequest } from 'node:http'

type OnSocket = (error: Error | null, socket?: { readonly _handle?: { hasPendingRead?: undefined } | null }) => void
type CreateSocket = (request: ClientRequest, options: object, onSocket: OnSocket) => void

/**
 * Node.js 26 drops a connection with unread data as "socket hang up", to protect reused ones from stray responses. In a
 * new tunnel, that data is the server's part of the TLS handshake, if it comes fast or this process is busy. The check
 * has no option, so this turns it off for an agent that tunnels TLS and reuses no connection.
 */
export function tunnelling<T extends Agent>(agent: T): T {
  const inner = agent as T & { createSocket: CreateSocket }
  const createSocket = inner.createSocket.bind(agent)
  inner.createSocket = (request, options, onSocket) =>
    createSocket(request, options, (error, socket) => {
      if (socket?._handle) socket._handle.hasPendingRead = undefined
      onSocket(error, socket)
    })
  return agent
}
