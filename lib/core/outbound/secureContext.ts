import { createSecureContext, type SecureContext } from 'node:tls'

export interface Pems {
  readonly ca: Buffer | null
  readonly cert: Buffer | null
  readonly key: Buffer | null
}

const contexts = new WeakMap<Buffer, Pems & { readonly context: SecureContext }>()

/** A context costs as much as a handshake, so connections share it until one of the buffers is replaced. */
export function secureContextOf({ ca, cert, key }: Pems): SecureContext {
  const owner = cert ?? ca
  const known = owner && contexts.get(owner)
  if (known && known.ca === ca && known.cert === cert && known.key === key) return known.context
  const context = createSecureContext({ ca: ca ?? undefined, cert: cert ?? undefined, key: key ?? undefined })
  if (owner) contexts.set(owner, { ca, cert, key, context })
  return context
}
