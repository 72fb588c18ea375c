import { isJsonObject, type JsonObject } from '../decode/decodeObject'

/**
 * Keeps the metadata needed to re-create a Secret: its type, labels and the annotations of known controllers. Other
 * annotations can contain a copy of the data. The metadata is stored before the entries, as a version byte, a u16
 * length and JSON.
 */

const formatVersion = 3
const maxBytes = 4096
const safeAnnotations =
  /^(meta\.helm\.sh\/release-(name|namespace)|helm\.sh\/(resource-policy|hook)|kubernetes\.io\/service-account\.name|argocd\.argoproj\.io\/tracking-id|cert-manager\.io\/(certificate-name|issuer-(name|kind|group)))$/

/** Empty if the metadata is too large. */
export function writeSecretMetadata({ type, immutable, metadata }: JsonObject): Uint8Array {
  const texts = (part: string, isKept: (name: string) => boolean) => {
    const map = isJsonObject(metadata) ? metadata[part] : undefined
    const entries = Object.entries(isJsonObject(map) ? map : {})
    const kept = entries.filter(([name, value]) => isKept(name) && typeof value === 'string')
    return kept.length === 0 ? undefined : Object.fromEntries(kept)
  }
  const json = Buffer.from(
    JSON.stringify({
      metadata: {
        labels: texts('labels', () => true),
        annotations: texts('annotations', (name) => safeAnnotations.test(name)),
      },
      type: typeof type === 'string' ? type : 'Opaque',
      immutable: immutable === true || undefined,
    }),
  )
  if (json.length > maxBytes) return new Uint8Array(0)
  return Buffer.concat([Uint8Array.of(formatVersion, json.length & 0xff, json.length >> 8), json])
}

export interface SecretMetadata {
  readonly metadata: { readonly labels?: Record<string, string>; readonly annotations?: Record<string, string> }
  readonly type: string
  readonly immutable?: true
}

/** Helm names the Secrets of both formats `sh.helm.release.v1.…`. */
export const isHelmReleaseType = (type: string | undefined): boolean =>
  type === 'helm.sh/release.v1' || type === 'helm.sh/release.v2'

/** `secret` is null if the fingerprint has no metadata, as in changes recorded before database format 6. */
export function readSecretMetadata(stored: Uint8Array): { secret: SecretMetadata | null; rest: Uint8Array } {
  if (stored[0] !== formatVersion) return { secret: null, rest: stored }
  const end = 3 + (stored[1] ?? 0) + ((stored[2] ?? 0) << 8)
  try {
    // The cast is safe, because writeSecretMetadata wrote this JSON and the hash chain covers it.
    return {
      secret: JSON.parse(Buffer.from(stored.subarray(3, end)).toString()) as SecretMetadata,
      rest: stored.subarray(end),
    }
  } catch {
    return { secret: null, rest: stored }
  }
}
