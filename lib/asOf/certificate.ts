import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'

/** Creates a self-signed certificate for 127.0.0.1 (RFC 5280). Node.js can read certificates, but not write them. */

function der(tag: number, ...parts: Uint8Array[]): Buffer {
  const body = Buffer.concat(parts)
  const { length } = body
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Uint8Array.of(tag, ...size), body])
}

const sequence = (...parts: Uint8Array[]) => der(0x30, ...parts)
const oid = (hex: string) => der(0x06, Buffer.from(hex, 'hex'))
const extension = (id: string, value: Uint8Array) => sequence(oid(id), der(0x04, value))

const ecdsaWithSha256 = sequence(oid('2a8648ce3d040302'))
const name = sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from('etcdscope as-of')))))
/** The key exists only in this process, so the certificate needs no expiry. */
const always = sequence(der(0x17, Buffer.from('200101000000Z')), der(0x18, Buffer.from('99991231235959Z')))
const forLoopback = extension('551d11', sequence(der(0x87, Uint8Array.of(127, 0, 0, 1))))
const forServers = extension('551d25', sequence(oid('2b06010505070301')))

export function createCertificate(): { key: string; cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const version3 = der(0xa0, der(0x02, Uint8Array.of(2)))
  const serial = der(0x02, Uint8Array.of(1), randomBytes(15))
  const key = publicKey.export({ type: 'spki', format: 'der' })
  const extensions = der(0xa3, sequence(forLoopback, forServers))
  const signed = sequence(version3, serial, ecdsaWithSha256, name, always, name, key, extensions)
  const signature = der(0x03, Uint8Array.of(0), sign('sha256', signed, privateKey))
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: new X509Certificate(sequence(signed, ecdsaWithSha256, signature)).toString(),
  }
}
