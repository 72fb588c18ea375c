import type { KeyEvent } from '../../etcd'
import { bufferOf, isKubernetesProtobuf, kindOfValue } from '../../kubernetes/decode/decodeObject'
import { type Encryption, encryptionOf } from '../../kubernetes/decode/encryptionAtRest'
import { parseKey } from '../../kubernetes/decode/parseKey'
import { presentValue } from '../../kubernetes/decode/presentValue'
import { textIn } from '../../kubernetes/dependencies/paths'

const noPrefixes: readonly string[] = []

export type Contents = ReturnType<typeof createContents>

/** Gathers what the verdict needs from a backup's records, in the one pass that checks the file. */
export function createContents() {
  const contents = {
    isKubernetes: false,
    /** These sets and maps have the `byteText` of each key that exists at the end. */
    undecodable: new Set<string>(),
    leased: new Set<string>(),
    encrypted: new Map<string, string>(),
    /** Kubernetes renews Leases every few seconds, so the last renewal dates the backup. */
    lastRenewal: null as KeyEvent | null,
    onRecord(event: KeyEvent, id: string): void {
      const { key, value, leaseId } = event
      contents.isKubernetes ||= isKubernetesProtobuf(value) || parseKey(key, noPrefixes) !== null
      contents.undecodable[isDecodable(key, value) ? 'delete' : 'add'](id)
      contents.leased[leaseId === 0n ? 'delete' : 'add'](id)
      const encryption = encryptionOf(value)
      if (encryption === null) contents.encrypted.delete(id)
      else contents.encrypted.set(id, encryptionName(encryption))
      if (event.type === 'put' && id.includes('/leases/')) contents.lastRenewal = event
    },
  }
  return contents
}

export const encryptionName = ({ provider, key }: { provider: string | null; key: Encryption['key'] | null }) =>
  key ? `the ${provider} key ${key}` : `the provider ${provider}`

export function renewedMsOf({ lastRenewal }: Contents): number | undefined {
  const presented = lastRenewal && presentValue(lastRenewal.key, lastRenewal.value, lastRenewal.modRevision)
  return (presented?.encoding === 'kubernetes' && Date.parse(textIn(presented.object, 'spec.renewTime'))) || undefined
}

/** Checks the values that are marked as Kubernetes objects. The API server cannot list a resource that has a bad one. */
function isDecodable(key: Uint8Array, value: Uint8Array): boolean {
  if (isKubernetesProtobuf(value)) return kindOfValue(value) !== null
  if (value[0] !== 0x7b || !/^\{"(apiVersion|kind)":/.test(bufferOf(value).toString('latin1', 0, 16))) return true
  try {
    return parseKey(key, noPrefixes) === null || JSON.parse(bufferOf(value).toString()) !== null
  } catch {
    return false
  }
}
