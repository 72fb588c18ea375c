import tls from 'node:tls'

/** Returns the CAs of Node.js and of the operating system. Before Node.js 22.15, it returns undefined. */
export function systemCertificates(): string[] | undefined {
  if (!('getCACertificates' in tls) || typeof tls.getCACertificates !== 'function') return undefined
  return [...new Set<string>([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])]
}
