import type { RequestListener, ServerOptions } from 'node:http'
import { createServer, type Server } from 'node:https'

/** Reading `cert` or `key` returns the file's current contents, or its last valid contents if it is now invalid. */
export interface ServerCertificate {
  readonly cert: Buffer | null
  readonly key: Buffer | null
  readonly reloadError?: string | undefined
}

export interface TlsOptions {
  readonly certificate: ServerCertificate
  readonly warn: (message: string) => void
}

/** An HTTPS server that uses a renewed certificate from the next connection on. */
export function createTlsServer(
  options: ServerOptions,
  { certificate, warn }: TlsOptions,
  listener: RequestListener,
): Server {
  const read = () => ({ cert: certificate.cert ?? Buffer.alloc(0), key: certificate.key ?? Buffer.alloc(0) })
  let inUse = read()
  let warned: string | undefined
  const server = createServer({ ...options, ...inUse, handshakeTimeout: options.headersTimeout }, listener)
  // This listener is prepended, so that the certificate is replaced before the TLS handshake starts.
  server.prependListener('connection', () => {
    const current = read()
    let error = certificate.reloadError
    try {
      if (!current.cert.equals(inUse.cert)) server.setSecureContext(current)
      inUse = current
    } catch (rejected) {
      error = `OpenSSL rejected it: ${rejected instanceof Error ? rejected.message : rejected}.`
    }
    if (error !== undefined && error !== warned)
      warn(`The TLS certificate could not be reloaded. ${error} The previous one stays in use.`)
    warned = error
  })
  return server
}
