import { badSetting } from '../badSetting'
import type { Settings } from '../settings'

export const defaultHost = '127.0.0.1'
export const defaultPort = 4380

export function checkHost(subject: string, written: string): string {
  const host = written.replace(/^\[(.*)\]$/, '$1')
  if (/^[A-Za-z0-9._:%-]{1,253}$/.test(host)) return host
  throw badSetting(subject, `${subject} is not a host name or address.`)
}

export function checkPort(subject: string, written: string): number {
  const port = /^\d{1,5}$/.test(written) ? Number(written) : -1
  if (port < 0 || port > 65_535)
    throw badSetting(subject, `${subject} must be a number from 0 to 65535, not "${written}".`)
  return port
}

export type Listener = Pick<Settings, 'host' | 'port' | 'tls'>

/** The URL that opens the web server on its own machine. */
export function listenerUrl({ host, port, tls }: Listener): string {
  const shown = host === '0.0.0.0' || host === '::' ? 'localhost' : host.includes(':') ? `[${host}]` : host
  return `${tls === null ? 'http' : 'https'}://${shown}:${port}`
}
