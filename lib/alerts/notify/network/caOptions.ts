import { readFileSync } from 'node:fs'
import tls from 'node:tls'

/** Returns TLS options that add a CA. Node's `ca` option replaces the default CAs, so they are listed too. */
export function caOptions(ca: string | null): { ca?: string[] } {
  return ca === null ? {} : { ca: [...defaultCertificates(), ca] }
}

/** Before Node.js 22.15, the only list has the bundled CAs, without those of NODE_EXTRA_CA_CERTS. */
function defaultCertificates(): readonly string[] {
  if ('getCACertificates' in tls && typeof tls.getCACertificates === 'function') return tls.getCACertificates('default')
  const file = process.env.NODE_EXTRA_CA_CERTS
  try {
    return file ? [...tls.rootCertificates, readFileSync(file, 'utf8')] : tls.rootCertificates
  } catch {
    // Node.js has warned about the file at startup, and continues without it too.
    return tls.rootCertificates
  }
}
