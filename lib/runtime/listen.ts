import type { Server } from 'node:http'
import { AppError, systemErrorCode } from '../core/errors'

/** The number of consecutive ports to try if the default port is taken. */
const portsToTry = 20
const noIpv6Codes = ['EAFNOSUPPORT', 'EADDRNOTAVAIL', 'EPROTONOSUPPORT']

/**
 * Starts listening and returns the port. If a configured port is taken, startup fails. If the default port is taken,
 * the next free one is used. The host `::` accepts both IPv6 and IPv4, or only IPv4 on a machine without IPv6.
 */
export async function listen(
  server: Server,
  address: { host: string; port: number; portGiven: boolean },
): Promise<number> {
  const attempts = address.portGiven || address.port === 0 ? 1 : portsToTry
  let failure: unknown = null
  for (let offset = 0; offset < attempts; offset++) {
    try {
      return await listenOn(server, address.host, address.port + offset)
    } catch (error) {
      failure = error
      if (address.host === '::' && noIpv6Codes.includes(systemErrorCode(error))) {
        return listen(server, { ...address, host: '0.0.0.0' })
      }
      if (systemErrorCode(error) !== 'EADDRINUSE') break
    }
  }
  throw listenError(address, attempts, systemErrorCode(failure))
}

function listenOn(server: Server, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', reject)
      const bound = server.address()
      resolve(typeof bound === 'object' && bound !== null ? bound.port : port)
    })
  })
}

function listenError(address: { host: string; port: number }, attempts: number, code: string): AppError {
  const { host, port } = address
  const messages: Readonly<Record<string, string>> = {
    EADDRINUSE:
      attempts === 1
        ? `PORT ${port} on ${host} is already in use. Choose another port.`
        : `Ports ${port} to ${port + attempts - 1} on ${host} are all in use. Set PORT to a free port.`,
    EACCES: `PORT ${port} on ${host} cannot be opened: permission denied. Choose a port above 1023.`,
    EADDRNOTAVAIL: `HOST ${host} is not an address of this machine.`,
    ENOTFOUND: `HOST ${host} cannot be resolved.`,
  }
  return new AppError('BAD_SETTING', messages[code] ?? `Cannot listen on HOST ${host} and PORT ${port} (${code}).`, {
    subject: 'PORT',
  })
}
